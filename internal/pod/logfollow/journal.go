package logfollow

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strconv"
	"time"

	"muster.sh/muster/internal/pause"
)

// Journal follows the systemd journal. It stores the cursor itself, because older versions of "journalctl --follow" do
// not write their cursor file.
type Journal struct {
	// State is the file that stores the cursor.
	State string
	// Since is the start of the log if no cursor is stored.
	Since time.Time
	// Out receives the lines, and the reasons why the journal cannot be read.
	Out io.Writer

	cursor string
}

// Run prints the journal until ctx is done, and then prints the remaining entries.
func (j *Journal) Run(ctx context.Context) {
	stored, _ := os.ReadFile(j.State) // The first start has no cursor.
	j.cursor = string(stored)
	report := reporter(j.Out, "the journal")
	for ctx.Err() == nil {
		err := j.read(ctx, "--follow")
		if pause.For(ctx, time.Second) == nil { // A shutdown can end journalctl before this process.
			report(err)
		}
	}
	report(j.read(context.WithoutCancel(ctx)))
}

// read runs journalctl from the cursor, and prints its entries.
func (j *Journal) read(ctx context.Context, flags ...string) error {
	from := "--since=@" + strconv.FormatInt(j.Since.Unix(), 10)
	if j.cursor != "" {
		from = "--after-cursor=" + j.cursor
	}
	cmd := exec.CommandContext(ctx, "journalctl", append(flags, from, "--no-tail", "--quiet", "--all", "--output=json",
		"--output-fields=MESSAGE,SYSLOG_IDENTIFIER,_COMM,_PID")...)
	entries, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	j.print(entries)
	return cmd.Wait()
}

// print prints the JSON entries of journalctl in the syslog format, without the time and the host name.
func (j *Journal) print(entries io.Reader) {
	for in := bufio.NewReaderSize(entries, chunkSize); ; {
		line, err := in.ReadBytes('\n')
		var entry struct {
			Cursor     string `json:"__CURSOR"`
			Message    field  `json:"MESSAGE"`
			Identifier field  `json:"SYSLOG_IDENTIFIER"`
			Command    field  `json:"_COMM"`
			PID        field  `json:"_PID"`
		}
		if json.Unmarshal(line, &entry) == nil && entry.Cursor != "" {
			fmt.Fprintf(j.Out, "%s[%s]: %s\n", cmp.Or(entry.Identifier, entry.Command), entry.PID, entry.Message)
			j.cursor = entry.Cursor
		}
		if in.Buffered() == 0 {
			_ = saveState(j.State, []byte(j.cursor)) // On a full disk, a restart repeats entries.
		}
		if err != nil {
			return
		}
	}
}

// field is the value of a journal field. journalctl encodes it as a string, as an array of bytes if it has control
// characters, or as an array of such values if the field is repeated.
type field string

// UnmarshalJSON decodes the first value of a field.
func (f *field) UnmarshalJSON(text []byte) error {
	var plain string
	var raw []byte
	var repeated []field
	switch {
	case json.Unmarshal(text, &plain) == nil:
		*f = field(plain)
	case json.Unmarshal(text, &raw) == nil:
		*f = field(raw)
	case json.Unmarshal(text, &repeated) == nil && len(repeated) > 0:
		*f = repeated[0]
	default:
		return errors.New("invalid journal field")
	}
	return nil
}
