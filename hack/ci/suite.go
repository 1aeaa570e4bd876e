package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"muster.sh/muster/hack/ci/suites"
	"muster.sh/muster/internal/dev/localcluster/toolchain"
	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/internal/input/spelling"
)

// allSuites is the name that selects every suite.
const allSuites = "all"

func suiteCommand(o *options) *cobra.Command {
	var listOnly bool
	cmd := &cobra.Command{
		Use:   "suite NAME...",
		Short: "Run suites of slow tests",
		RunE: func(cmd *cobra.Command, names []string) error {
			selected, err := selectSuites(names)
			if err != nil {
				return err
			}
			if listOnly || len(names) == 0 {
				fmt.Print(describe(selected))
				return nil
			}
			return o.runSuites(cmd.Context(), selected)
		},
	}
	cmd.Flags().BoolVar(&listOnly, "list", false, "only describe the suites")
	return cmd
}

func selectSuites(names []string) ([]suites.Suite, error) {
	list, err := suites.Read(suites.File)
	if err != nil || len(names) == 0 || slices.Contains(names, allSuites) {
		return list.Suites, err
	}
	var selected []suites.Suite
	for _, name := range names {
		i := slices.IndexFunc(list.Suites, func(s suites.Suite) bool { return s.Name == name })
		if i < 0 {
			return nil, unknownSuite(name, list.Suites)
		}
		selected = append(selected, list.Suites[i])
	}
	return selected, nil
}

func unknownSuite(name string, list []suites.Suite) error {
	var names []string
	for _, s := range list {
		names = append(names, s.Name)
	}
	if nearest := spelling.Nearest(names, name, 2); nearest != "" {
		return fmt.Errorf(`unknown suite %q: use %s, or another name from "make suites"`, name, nearest)
	}
	return fmt.Errorf(`unknown suite %q: use a name from "make suites"`, name)
}

func describe(list []suites.Suite) string {
	var text strings.Builder
	for _, s := range list {
		fmt.Fprintf(&text, "  make suite NAME=%-17s # %s\n", s.Name, s.About)
	}
	return text.String()
}

// runSuites runs every suite, also after a failure, and prints a table of results.
func (o *options) runSuites(ctx context.Context, list []suites.Suite) error {
	var table, failed []string
	for _, s := range list {
		fmt.Printf("== suite %s\n", s.Name)
		start, result := time.Now(), "ok"
		if err := o.runSuite(ctx, s); err != nil {
			fmt.Println(err)
			result, failed = "FAILED", append(failed, s.Name)
		}
		table = append(table, fmt.Sprintf("%-18s %-7s %s", s.Name, result, time.Since(start).Round(time.Second)))
	}
	fmt.Printf("\n%s\n", strings.Join(table, "\n"))
	if len(failed) > 0 {
		return fmt.Errorf("failed suites: %s", strings.Join(failed, " "))
	}
	return nil
}

func (o *options) runSuite(ctx context.Context, s suites.Suite) error {
	if _, err := toolchain.Build(ctx, printBuild, s.Tools...); err != nil {
		return err
	}
	if s.Command != "" {
		return o.shell(s.Prepare + "\n" + s.Command)
	}
	if err := o.shell(s.Prepare); err != nil {
		return err
	}
	r := testRun{options: o, race: raceNone, timeout: longTimeout, suite: &s, env: []string{slowtest.Variable + "=1"}}
	r.args = append([]string{"-run=" + s.Tests.Pattern()}, s.Args...)
	for _, variable := range s.Env {
		r.env = append(r.env, strings.ReplaceAll(variable, "$CACHE", o.cache))
	}
	for _, dir := range s.Tests.Dirs() {
		r.patterns = append(r.patterns, "./"+dir)
	}
	return r.run()
}

func (o *options) shell(script string) error {
	cmd := exec.Command("bash", "-euo", "pipefail", "-c", script)
	cmd.Env, cmd.Stdout, cmd.Stderr = append(os.Environ(), "CACHE="+o.cache), os.Stdout, os.Stderr
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("%s: %w", strings.TrimSpace(script), err)
	}
	return nil
}
