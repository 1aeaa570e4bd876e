package main

import (
	"bufio"
	"encoding/json"
	"errors"
	"io"
	"os"
	"regexp"
	"strings"
	"time"

	"muster.sh/muster/hack/ci/results"
	"muster.sh/muster/internal/dev/slowtest"
)

// event is a line in the output of "go test -json".
type event struct {
	Action, Package string
	Test            string  `json:",omitempty"`
	Output          string  `json:",omitempty"`
	Key             string  `json:",omitempty"`
	Elapsed         float64 `json:",omitempty"`
}

// outcome is the result of a package in this run.
type outcome struct {
	testPackage
	observation
	key            string
	tests          []results.Test
	output         transcript
	seconds        float64
	cached, passed bool
}

// messagePattern matches the first line of a message that a test logs.
var messagePattern = regexp.MustCompile(`^\s+\S+\.go:\d+: `)

// follow adds the events to the outcomes of their packages, and calls done when a package ends. It prints the running tests
// while no package ends.
func follow(stream io.Reader, outcomes map[string]*outcome, done func(*outcome) error) (err error) {
	running := map[[2]string]results.Test{}
	active, silence, stop := &progress{tests: map[string]bool{}}, time.NewTicker(progressInterval), make(chan struct{})
	defer close(stop)
	go active.report(os.Stdout, silence.C, stop)
	lines := bufio.NewScanner(stream)
	lines.Buffer(nil, 1<<30)
	for lines.Scan() {
		var e event
		if json.Unmarshal(lines.Bytes(), &e) != nil || outcomes[e.Package] == nil {
			continue
		}
		active.note(&e)
		o, id := outcomes[e.Package], [2]string{e.Package, e.Test}
		o.output.note(&e)
		test := running[id]
		switch ended := e.Action == "pass" || e.Action == "fail" || e.Action == "skip"; {
		case ended && e.Test == "":
			o.passed, o.seconds = e.Action != "fail", e.Elapsed
			silence.Reset(progressInterval)
			err = errors.Join(err, done(o))
		case ended:
			if test.Name, test.Action, test.Seconds = e.Test, e.Action, e.Elapsed; e.Action != "skip" {
				test.Reason = ""
			}
			o.tests = append(o.tests, test)
		case e.Action == "attr" && e.Key == slowtest.Attribute:
			test.Slow = true
		case messagePattern.MatchString(e.Output):
			test.Reason = strings.TrimSpace(messagePattern.ReplaceAllString(e.Output, ""))
		}
		running[id] = test
	}
	return errors.Join(err, lines.Err())
}

func (o *outcome) readObservation(scratch string) error {
	data, err := os.ReadFile(observationFile(scratch, o.dir))
	if err != nil {
		return err
	}
	return json.Unmarshal(data, &o.observation)
}

// replay writes the events that "go test" prints for a cached result.
func (o *outcome) replay(w io.Writer) error {
	var events []event
	for _, test := range o.tests {
		events = append(events, event{Action: "run", Test: test.Name}, event{Action: test.Action, Test: test.Name, Elapsed: test.Seconds})
	}
	for _, e := range append(events, event{Action: "output", Output: "ok  \t" + o.importPath + "\t(cached)\n"}, event{Action: "pass"}) {
		e.Package = o.importPath
		if err := json.NewEncoder(w).Encode(e); err != nil {
			return err
		}
	}
	return nil
}
