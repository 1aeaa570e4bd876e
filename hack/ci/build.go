package main

import (
	"fmt"
	"os"
	"os/exec"
	"regexp"
)

// build is a way to compile and run tests.
type build struct {
	race bool
	env  []string
}

// test returns a "go test" command.
func (b build) test(dir string, args ...string) *exec.Cmd {
	if b.race {
		args = append(raceFlags(), args...)
	}
	return b.command(dir, "test", args)
}

var compilerFlags = regexp.MustCompile(`'-gcflags=[^']*'`)

// list returns a "go list" command without compiler flags. The go command compiles their patterns again for every
// dependency of every test, which is slow.
func (b build) list(dir string, args ...string) *exec.Cmd {
	cmd := b.command(dir, "list", args)
	cmd.Env = append(cmd.Env, "GOFLAGS="+compilerFlags.ReplaceAllString(os.Getenv("GOFLAGS"), ""))
	return cmd
}

func (b build) command(dir, verb string, args []string) *exec.Cmd {
	cmd := exec.Command("go", append([]string{verb, fmt.Sprint("-race=", b.race)}, args...)...)
	cmd.Dir, cmd.Stderr = dir, os.Stderr
	cmd.Env = append(cmd.Environ(), b.env...)
	if b.race {
		// By default, the race detector sleeps for 1 s when each test binary exits.
		cmd.Env = append(cmd.Env, "CGO_ENABLED=1", "GORACE=atexit_sleep_ms=50")
		// The packages of raceFlags would otherwise allocate without the detector's knowledge, so it would report reused memory.
		cmd.Env = append(cmd.Env, "GOEXPERIMENT="+os.Getenv("GOEXPERIMENT")+",nosizespecializedmalloc")
	}
	return cmd
}

// codecs are libraries that loop over bytes, which the race detector makes many times slower.
var codecs = []string{
	"compress/...", "encoding/json/...", "regexp/...", "go.yaml.in/...", "sigs.k8s.io/json/...",
}

// raceFlags turns the race detector off in the codecs and in SQLite, whose memory it cannot see anyway. The codecs
// reach their callers' objects through the package reflect. They inline nothing, so the detector still sees those accesses.
func raceFlags() []string {
	// Kustomize's plugins would require the slower external linker.
	flags := []string{"-tags=kustomize_disable_go_plugin_support", "-gcflags=std=-dwarf=false -d=checkptr=0"}
	for _, pattern := range []string{"modernc.org/sqlite/lib", "modernc.org/libc"} {
		flags = append(flags, "-gcflags="+pattern+"=-dwarf=false -race=false")
	}
	for _, pattern := range codecs {
		flags = append(flags, "-gcflags="+pattern+"=-dwarf=false -race=false -l")
	}
	return flags
}
