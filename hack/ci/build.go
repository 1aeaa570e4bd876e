package main

import (
	"os"
	"os/exec"
)

// build is a way to compile and run tests.
type build struct {
	race bool
	env  []string
}

func (b build) command(dir, verb string, args ...string) *exec.Cmd {
	cmd := exec.Command("go", verb)
	cmd.Dir, cmd.Stderr = dir, os.Stderr
	cmd.Env = append(cmd.Environ(), b.env...)
	if b.race {
		cmd.Args = append(cmd.Args, raceFlags()...)
		// By default, the race detector sleeps for 1 s when each test binary exits.
		cmd.Env = append(cmd.Env, "CGO_ENABLED=1", "GORACE=atexit_sleep_ms=50")
	}
	cmd.Args = append(cmd.Args, args...)
	return cmd
}

// codecs are libraries that loop over bytes, which the race detector makes many times slower.
var codecs = []string{
	"compress/...", "encoding/json", "regexp/...", "go.yaml.in/...", "sigs.k8s.io/json/...",
}

// raceFlags enables the race detector, except in the codecs and in SQLite, whose memory it cannot see anyway. The codecs
// reach their callers' objects through the package reflect. They inline nothing, so the detector still sees those accesses.
func raceFlags() []string {
	flags := []string{"-race", "-gcflags=std=-dwarf=false -d=checkptr=0"}
	for _, pattern := range []string{"modernc.org/sqlite/lib", "modernc.org/libc"} {
		flags = append(flags, "-gcflags="+pattern+"=-dwarf=false -race=false")
	}
	for _, pattern := range codecs {
		flags = append(flags, "-gcflags="+pattern+"=-dwarf=false -race=false -l")
	}
	return flags
}
