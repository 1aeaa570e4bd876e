package main

import "testing"

func TestProgressNamesTheTestsThatRunNow(t *testing.T) {
	p := &progress{tests: map[string]bool{}}
	for _, e := range []event{
		{Action: "start"},
		{Action: "run", Test: "TestEnded"},
		{Action: "pass", Test: "TestEnded"},
		{Action: "run", Test: "TestPaused"},
		{Action: "pause", Test: "TestPaused"},
		{Action: "run", Test: "TestLong"},
		{Action: "run", Test: "TestLong/step"},
	} {
		p.note(&e)
	}
	if got, want := p.String(), "still running TestLong"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
