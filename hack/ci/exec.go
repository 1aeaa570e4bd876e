package main

import (
	"encoding/json"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"muster.sh/muster/hack/ci/snapshot"
)

// observation is the report of the exec command about one run of a test binary.
type observation struct {
	Inputs []snapshot.Input
	CPU    time.Duration
}

func observationFile(scratch, dir string) string { return workspaceOf(scratch, dir) + ".json" }

func workspaceOf(scratch, dir string) string { return filepath.Join(scratch, snapshot.Hash(dir)) }

// execCommand returns the command through which "go test -exec" starts each test binary.
func execCommand() *cobra.Command {
	return &cobra.Command{
		Use: "exec SOURCE SCRATCH BINARY FLAGS...", Hidden: true, DisableFlagParsing: true, Args: cobra.MinimumNArgs(3),
		RunE: func(_ *cobra.Command, args []string) error { return execTest(args[0], args[1], args[2], args[3:]) },
	}
}

func execTest(source, scratch, binary string, flags []string) error {
	dir, err := filepath.Rel(source, os.Getenv("PWD"))
	if err != nil {
		return err
	}
	workspace := workspaceOf(scratch, dir)
	defer os.RemoveAll(workspace)
	cmd := exec.Command(binary, append([]string{"-test.testlogfile=" + workspace + ".log"}, flags...)...)
	cmd.Dir, cmd.Stdout, cmd.Stderr = dir, os.Stdout, os.Stderr
	cmd.Env = append(os.Environ(), localVariable+"="+filepath.Join(workspace, "bin", "muster-local"))
	inputs, err := snapshot.Observe(source, workspace, cmd)
	if exit, is := errors.AsType[*exec.ExitError](err); is && exit.Exited() {
		return errReported
	} else if err != nil {
		return err
	}
	if inputs != nil {
		log, _ := os.ReadFile(workspace + ".log") // A TestMain that runs no test writes no log.
		inputs = slices.Concat(inputs, lookups(string(log), workspace, cmd.Dir))
		slices.Sort(inputs)
	}
	data, err := json.Marshal(observation{Inputs: slices.Compact(inputs), CPU: cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()})
	return errors.Join(err, os.WriteFile(observationFile(scratch, dir), data, 0o644))
}

// lookups returns the directory listings and the modes of the files that a test looked for, according to the log that it
// writes for Go's own cache. The kernel reports neither stat calls nor attempts to open a missing file.
func lookups(log, workspace, current string) []snapshot.Input {
	var inputs []snapshot.Input
	for line := range strings.SplitSeq(log, "\n") {
		operation, name, _ := strings.Cut(line, " ")
		if !filepath.IsAbs(name) {
			name = filepath.Join(current, name)
		}
		switch operation {
		case "chdir":
			current = name
		case "open", "stat":
			if relative, err := filepath.Rel(workspace, name); err == nil && filepath.IsLocal(relative) {
				inputs = append(inputs, snapshot.Listing(filepath.Dir(relative)), snapshot.Mode(relative))
			}
		}
	}
	return inputs
}
