// Package output formats the output of the muster command: tables, headlines, JSON and YAML. On a terminal it wraps
// and colors text. Otherwise it prints one line for each row, so that scripts can parse the output.
package output

import (
	"slices"
	"strings"

	"github.com/mattn/go-runewidth"
)

// Table is a list of rows with optional headings.
type Table struct {
	// Summary is a sentence that is printed above the table on a terminal.
	Summary  string
	Headings []string
	Rows     []Row
	// Numbers is the number of right-aligned columns after the first column.
	Numbers int
}

// Row is a table row. Its last cell may be a long text, which is wrapped and colored with Tone.
type Row struct {
	Cells []string
	Tone  Tone
}

// Details is a table of labels and values.
type Details struct{ Table }

// Add appends a row, unless text is empty.
func (f *Details) Add(name, text string) {
	if text != "" {
		f.Rows = append(f.Rows, Row{Cells: []string{name, text}})
	}
}

const (
	// minTextWidth is the width in characters that the last cell of a row needs to be readable. minNameWidth is the
	// smallest width to which the other table columns can be narrowed.
	minTextWidth, minNameWidth = 26, 20
	// gap separates two columns.
	gap = "  "
)

// Lines formats a table. On a terminal it adds the summary and wraps long texts. Otherwise each row is one line, so
// that scripts can parse it.
func (t Terminal) Lines(tab *Table) []string {
	var lines []string
	if tab.Summary != "" && t.IsInteractive() {
		if len(tab.Rows) == 0 {
			return Wrap(tab.Summary, t.Width)
		}
		lines = append(lines, tab.Summary, "")
	}
	var rows []Row
	if tab.Headings != nil {
		rows = append(rows, Row{Cells: tab.Headings})
	}
	for _, r := range tab.Rows {
		sanitized := Row{Tone: r.Tone}
		for _, cell := range r.Cells {
			sanitized.Cells = append(sanitized.Cells, Sanitize(cell))
		}
		rows = append(rows, sanitized)
	}
	widths := widthsOf(rows)
	if t.Width > 0 {
		narrowWidest(rows, widths, t.Width)
	}
	for _, r := range rows {
		lines = append(lines, t.row(tab, &r, widths)...)
	}
	return lines
}

// row formats one row. If a cell is wider than its column, the remaining cells continue on the next line.
func (t Terminal) row(tab *Table, r *Row, widths []int) []string {
	last := len(r.Cells) - 1
	var lines []string
	line, indent := "", 0
	for i, cell := range r.Cells[:last] {
		line += tab.fill(i, cell, widths[i]) + gap
		indent += widths[i] + len(gap)
		if runewidth.StringWidth(cell) > widths[i] {
			lines, line = append(lines, strings.TrimRight(line, " ")), strings.Repeat(" ", indent)
		}
	}
	text := r.Cells[last]
	if tab.Numbers >= last {
		text = tab.fill(last, text, widths[last])
	}
	textWidth := 0
	if t.Width > 0 {
		textWidth = max(t.Width-indent, minTextWidth/2)
	}
	for _, part := range Wrap(text, textWidth) {
		lines = append(lines, strings.TrimRight(line+t.paint(r.Tone, part), " "))
		line = strings.Repeat(" ", indent)
	}
	return lines
}

// widthsOf returns the width of each column.
func widthsOf(rows []Row) []int {
	widths := make([]int, len(rows[0].Cells))
	for _, r := range rows {
		for i, cell := range r.Cells {
			widths[i] = max(widths[i], runewidth.StringWidth(cell))
		}
	}
	return widths
}

// narrowWidest narrows the widest column if a few long names would leave too little space for the last column.
func narrowWidest(rows []Row, widths []int, width int) {
	names := widths[:len(widths)-1]
	excess := min(minTextWidth, widths[len(names)]) - width
	widest := 0
	for i := range names {
		excess += names[i] + len(gap)
		if names[i] > names[widest] {
			widest = i
		}
	}
	if excess <= 0 {
		return
	}
	limit, longest := max(names[widest]-excess, minNameWidth), 0
	for _, r := range rows {
		if size := runewidth.StringWidth(r.Cells[widest]); size <= limit {
			longest = max(longest, size)
		}
	}
	names[widest] = max(longest, minNameWidth)
}

// fill pads a cell to the width of its column. Numbers are right-aligned.
func (tab *Table) fill(column int, text string, width int) string {
	if column > 0 && column <= tab.Numbers {
		return runewidth.FillLeft(text, width)
	}
	return runewidth.FillRight(text, width)
}

// AgeHeading is the heading of the age column. The age is the only value that changes while the object itself is
// unchanged.
const AgeHeading = "AGE"

// AddNamespaces inserts a first column with the namespace of each row.
func (tab *Table) AddNamespaces(namespaceOf func(row int) string) {
	tab.Headings = slices.Insert(tab.Headings, 0, "NAMESPACE")
	for i := range tab.Rows {
		tab.Rows[i].Cells = slices.Insert(tab.Rows[i].Cells, 0, namespaceOf(i))
	}
}
