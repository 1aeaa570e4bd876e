package main

import (
	"fmt"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"

	"muster.sh/muster/hack/ci/suites"
)

// printCovering prints the suites that cover changed files. readers are the test files that name a changed page or example.
func printCovering(files, readers []string) error {
	list, err := suites.Read(suites.File)
	if err != nil {
		return err
	}
	importers, err := listImporters()
	if err != nil {
		return err
	}
	// The suites name features, and not libraries. A package without a suite gets the suites of its nearest importers.
	for i := 0; i < len(files); i++ {
		file := files[i]
		if strings.HasSuffix(file, "_test.go") || slices.ContainsFunc(list.Suites, func(s suites.Suite) bool { return s.CoversFile(file) }) {
			continue
		}
		files = append(files, importers[path.Dir(file)]...)
		delete(importers, path.Dir(file))
	}
	covering := slices.DeleteFunc(list.Suites, func(s suites.Suite) bool {
		return !slices.ContainsFunc(files, s.CoversFile) && !slices.ContainsFunc(readers, func(file string) bool { return runsTestOf(s, file) })
	})
	switch {
	case len(files) == 0:
		fmt.Println("Nothing has changed. To compare with an earlier commit, set BASE.")
	case len(covering) == 0:
		fmt.Println("Next, run .ci/run. No suite covers this change.")
	default:
		fmt.Printf("Next, run .ci/run and the suites that cover this change:\n%s", describe(covering))
	}
	return nil
}

var testDeclaration = regexp.MustCompile(`(?m)^func (Test\w+)\(\w+ \*testing\.T\)`)

// runsTestOf reports whether a suite runs a test that a file declares. A file without tests can serve its whole package.
func runsTestOf(s suites.Suite, file string) bool {
	source, _ := os.ReadFile(file)
	declared := testDeclaration.FindAllStringSubmatch(string(source), -1)
	if len(declared) == 0 || len(s.Tests) == 0 {
		return s.CoversFile(file)
	}
	return slices.ContainsFunc(s.Tests[path.Dir(file)], func(name string) bool {
		test, _, _ := strings.Cut(name, "/")
		return slices.ContainsFunc(declared, func(match []string) bool { return match[1] == test })
	})
}

// listImporters maps the directory of each package to file names that represent its importers: a source file or a test
// file in the importer's directory.
func listImporters() (map[string][]string, error) {
	const format = `{{.Module.Path}} {{.ImportPath}}/any.go {{join .Imports " "}}
{{.Module.Path}} {{.ImportPath}}/any_test.go {{join .TestImports " "}} {{join .XTestImports " "}}`
	out, err := build{}.list(".", "-e", "-f", format, "./...").Output()
	if err != nil {
		return nil, fmt.Errorf("list packages: %w", err)
	}
	importers := map[string][]string{}
	for line := range strings.Lines(string(out)) {
		fields := strings.Fields(line)
		module := fields[0] + "/"
		for _, imported := range fields[2:] {
			if dir, own := strings.CutPrefix(imported, module); own {
				importers[dir] = append(importers[dir], strings.TrimPrefix(fields[1], module))
			}
		}
	}
	return importers, nil
}
