// Package gobuild runs "go build" and reports its progress.
package gobuild

import (
	"bufio"
	"context"
	_ "embed"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"strconv"
	"strings"
)

//go:embed flags.txt
var flags string

// Flags is the GOFLAGS setting for all of Muster's builds, so that they share the build cache. The flags omit
// host-specific information and debug information. They also turn off inlining, which takes a fifth of the compile
// time, in generated clients, in alpha and beta APIs, and in the parts of the local cluster that are not on a hot path.
// The last matching pattern applies.
//
// The patterns are broad to keep them few. The go command compiles each one again for every dependency of every test,
// which adds about five seconds to "go test ./...".
var Flags = "GOFLAGS=" + strings.Join(strings.Fields(flags), " ")

// WithC is the environment for a cgo build. It suppresses the deprecation warnings in NVIDIA's headers.
var WithC = []string{"CGO_ENABLED=1", "CGO_CFLAGS=-O2 -Wno-deprecated-declarations"}

// Build is one run of the go command.
type Build struct {
	Dir      string   // working directory; defaults to the current directory
	Env      []string // added to the environment of the current process
	Args     []string // between "build" and the packages
	Packages []string
	// Progress is called for each compiled package with the number of packages compiled so far, the total, and the
	// import path. Progress must not block. Cached packages are not compiled, so a build may finish long before the
	// count reaches the total. If Progress is nil, packages are not counted.
	Progress func(done, total int, path string)
}

// fewCores is the largest number of CPU cores that the go command can always keep busy by compiling packages in
// parallel.
const fewCores = 4

// Run runs the build. An error includes the last lines of the go command's output.
func (b Build) Run(ctx context.Context) error {
	total, err := b.count(ctx)
	if err != nil {
		return err
	}
	args := append([]string{"build", "-v", "-p", strconv.Itoa(runtime.NumCPU())}, b.Args...)
	build := b.command(ctx, append(args, b.Packages...)...)
	// With few cores, there is always another package to compile. One core per compiler process is then about 10%
	// faster than sharing all cores. So few compilers can also afford to collect garbage only at a memory limit.
	if runtime.NumCPU() <= fewCores {
		build.Env = append(build.Env, "GOMAXPROCS=1", "GOGC=off", "GOMEMLIMIT=2GiB")
	}
	lines, writer := io.Pipe()
	build.Stderr = writer // one line per package, and compiler errors
	diagnostics := make(chan string, 1)
	go func() {
		done := 0
		diagnostics <- follow(lines, func(path string) {
			if done++; b.Progress != nil {
				b.Progress(min(done, total), total, path)
			}
		})
	}()
	err = build.Run()
	_ = writer.Close() // always nil
	if text := <-diagnostics; err != nil {
		return fmt.Errorf("go build: %w\n%s", err, text)
	}
	return nil
}

// count returns the total number of packages, including cached packages.
func (b Build) count(ctx context.Context) (int, error) {
	if b.Progress == nil {
		return 0, nil
	}
	list, err := b.command(ctx, append([]string{"list", "-deps"}, b.Packages...)...).Output()
	if err != nil {
		return 0, fmt.Errorf("list packages (are the modules reachable?): %w", explain(err))
	}
	return strings.Count(string(list), "\n"), nil
}

func (b Build) command(ctx context.Context, args ...string) *exec.Cmd {
	command := exec.CommandContext(ctx, "go", args...)
	command.Dir = b.Dir
	command.Env = append(os.Environ(), b.Env...)
	return command
}

// follow reads the output of "go build -v". It calls the function compiled for each line that is an import path, and
// returns the last lines of the remaining output.
func follow(output io.Reader, compiled func(path string)) string {
	const keep = 20
	var rest []string
	scanner := bufio.NewScanner(output)
	for scanner.Scan() {
		line := scanner.Text()
		if isImportPath(line) {
			compiled(line)
			continue
		}
		if rest = append(rest, line); len(rest) > keep {
			rest = rest[1:]
		}
	}
	// Drain the pipe so that a line too long to scan does not block the go command.
	_, _ = io.Copy(io.Discard, output)
	return strings.Join(rest, "\n")
}

func isImportPath(line string) bool {
	return line != "" && !strings.ContainsAny(line, " :#\t")
}

// explain extends the error from a failed go command with the command's standard error output.
func explain(err error) error {
	var exit *exec.ExitError
	if errors.As(err, &exit) && len(exit.Stderr) > 0 {
		return fmt.Errorf("%w: %s", err, strings.TrimSpace(string(exit.Stderr)))
	}
	return err
}
