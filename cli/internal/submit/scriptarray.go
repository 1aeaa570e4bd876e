package submit

import (
	"bytes"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"muster.sh/muster/internal/input/userfile"
)

// arrayRange matches the form of Slurm's --array that a Job can have, or only a limit.
var arrayRange = regexp.MustCompile(`^(?:0-(\d{1,9}))?(?:%([1-9]\d{0,8}))?$`)

// parseArray returns the number of indexes and how many may run at once. Either is 0 if the text omits it.
func parseArray(text string) (size, parallelism int, err error) {
	match := arrayRange.FindStringSubmatch(text)
	if match == nil {
		return 0, 0, fmt.Errorf("invalid range %.40q: use 0-99, or 0-99%%10 for at most 10 at once; indexes start at 0, and the limit at 1", text)
	}
	if last, err := strconv.Atoi(match[1]); err == nil {
		size = last + 1
	}
	parallelism, _ = strconv.Atoi(match[2]) // An empty group means 0.
	return size, parallelism, nil
}

// readRows reads a CSV file whose first row names variables.
func readRows(path string) ([]map[string]string, error) {
	text, err := userfile.ReadText(path)
	if err != nil {
		return nil, err
	}
	rows, err := parseRows(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return rows, nil
}

// parseRows accepts commas, semicolons and tabs, and skips empty rows and columns.
func parseRows(text []byte) (rows []map[string]string, err error) {
	text = bytes.ReplaceAll(bytes.ReplaceAll(text, []byte("\r\n"), []byte("\n")), []byte("\r"), []byte("\n"))
	in := csv.NewReader(bytes.NewReader(text))
	first, _, _ := strings.Cut(strings.TrimLeft(string(text), "\n "), "\n")
	if at := strings.IndexAny(first, ",;\t"); at >= 0 { // No variable has these characters in its name.
		in.Comma = rune(first[at])
	}
	in.FieldsPerRecord, in.TrimLeadingSpace = -1, in.Comma != '\t'
	var names []string
	for {
		cells, err := in.Read()
		switch isEnd := errors.Is(err, io.EOF); {
		case isEnd && len(rows) == 0:
			return nil, errors.New("the file needs a row with the names of variables, and a row for each index")
		case isEnd:
			return rows, nil
		case err != nil:
			return nil, err
		}
		for i := range cells {
			cells[i] = strings.TrimSpace(cells[i])
		}
		switch line, _ := in.FieldPos(0); {
		case strings.Join(cells, "") == "", names == nil && cells[0] == "sep=": // Excel reads the separator from such a line.
		case names == nil:
			names = cells
			if _, err := rowOf(names, cells); err != nil {
				return nil, fmt.Errorf("line %d: %w", line, err)
			}
		default:
			if names[0] == "" && cells[0] == strconv.Itoa(len(rows)) { // pandas numbers the rows in a column without a name.
				cells[0] = ""
			}
			row, err := rowOf(names, cells)
			if err != nil {
				return nil, fmt.Errorf("line %d: %w", line, err)
			}
			rows = append(rows, row)
		}
	}
}

func rowOf(names, cells []string) (map[string]string, error) {
	row := map[string]string{}
	for i := range max(len(names), len(cells)) {
		switch isNamed := i < len(names) && names[i] != ""; {
		case isNamed && i >= len(cells):
			return nil, fmt.Errorf("the column %.40q is missing", names[i])
		case isNamed && slices.Index(names, names[i]) < i:
			return nil, fmt.Errorf("two columns have the name %.40q", names[i])
		case isNamed:
			row[names[i]] = cells[i]
		case i < len(cells) && cells[i] != "":
			return nil, fmt.Errorf("column %d has no name: put the names in the first row, and quote a value that contains the separator", i+1)
		}
	}
	return row, nil
}
