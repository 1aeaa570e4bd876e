package main

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"muster.sh/muster/hack/ci/suites"
)

// manualPackage tests the Markdown files.
const manualPackage = "hack/manual"

func changedCommand() *cobra.Command {
	var base string
	var wantSuites bool
	cmd := &cobra.Command{
		Use:   "changed",
		Short: "Print the packages that have changed",
		Args:  cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			files, err := changedFiles(base)
			if err != nil {
				return err
			}
			readers, err := testsThatName(files)
			if err != nil {
				return err
			}
			if wantSuites {
				return printCovering(files, readers)
			}
			fmt.Println(strings.Join(packagesOf(append(files, readers...)), " "))
			return nil
		},
	}
	cmd.Flags().StringVar(&base, "base", "", "the commit to compare with; defaults to the first of origin/main, main and HEAD that exists")
	cmd.Flags().BoolVar(&wantSuites, "suites", false, "print the suites that cover the change instead")
	return cmd
}

// changedFiles returns the files that have changed since the branch left base, whether they are committed or not.
func changedFiles(base string) ([]string, error) {
	for _, candidate := range []string{"origin/main", "main", "HEAD"} {
		if base == "" && exec.Command("git", "rev-parse", "--verify", candidate).Run() == nil {
			base = candidate
		}
	}
	var files []string
	for _, args := range [][]string{
		{"diff", "-z", "--name-only", "--no-renames", "--merge-base", "--end-of-options", base, "--"},
		{"ls-files", "-z", "--others", "--exclude-standard"},
	} {
		listed, err := listFiles(args...)
		if err != nil { // git has printed the cause
			return nil, fmt.Errorf("cannot list the changes since %q; set BASE to a commit of this repository", base)
		}
		files = append(files, listed...)
	}
	return files, nil
}

// testsThatName returns the test files in which a string ends with the path of a changed page or example, or of an
// example's directory. The documentation belongs to no package, but tests run its examples.
func testsThatName(files []string) ([]string, error) {
	var patterns []string
	for _, file := range files {
		if !strings.HasPrefix(file, "docs/") {
			continue
		}
		patterns = append(patterns, "-e", file+`"`)
		if path.Ext(file) != ".md" {
			patterns = append(patterns, "-e", path.Dir(file)+`"`, "-e", path.Dir(file)+`/"`)
		}
	}
	if len(patterns) == 0 {
		return nil, nil
	}
	tests, err := listFiles(slices.Concat([]string{"grep", "-z", "-l", "-F", "--untracked"}, patterns, []string{"--", "*_test.go"})...)
	if exit, is := errors.AsType[*exec.ExitError](err); is && exit.ExitCode() == 1 { // no match
		return nil, nil
	}
	return tests, err
}

// listFiles runs a git command that prints file names, each followed by a zero byte.
func listFiles(args ...string) ([]string, error) {
	git := exec.Command("git", args...)
	git.Stderr = os.Stderr
	out, err := git.Output()
	return strings.FieldsFunc(string(out), func(r rune) bool { return r == 0 }), err
}

// packagesOf returns the packages that contain the files, directly or in a directory such as testdata.
func packagesOf(files []string) []string {
	var packages []string
	for _, file := range files {
		dir, _, _ := strings.Cut(path.Dir(file)+"/", "testdata/")
		switch {
		case path.Ext(file) == ".md":
			dir = manualPackage
		case file == suites.File:
			dir = "hack/ci/suites"
		case strings.HasPrefix(file, "tools/"): // separate modules
			continue
		}
		for dir = path.Clean(dir); dir != "."; dir = path.Dir(dir) {
			if sources, _ := filepath.Glob(dir + "/*.go"); len(sources) > 0 {
				packages = append(packages, "./"+dir)
				break
			}
		}
	}
	slices.Sort(packages)
	return slices.Compact(packages)
}
