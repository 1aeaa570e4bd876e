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
	var tests []testFile
	for _, name := range readers {
		tests = append(tests, readTestFile(name))
	}
	covering := slices.DeleteFunc(list.Suites, func(s suites.Suite) bool {
		return !slices.ContainsFunc(files, s.CoversFile) && !slices.ContainsFunc(tests, func(f testFile) bool { return f.runsIn(s) })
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

// testFile is a file and the names of the tests that it declares.
type testFile struct {
	name  string
	tests []string
}

func readTestFile(name string) testFile {
	f := testFile{name: name}
	source, _ := os.ReadFile(name)
	for _, match := range testDeclaration.FindAllStringSubmatch(string(source), -1) {
		f.tests = append(f.tests, match[1])
	}
	return f
}

// runsIn reports whether a suite runs one of the file's tests. A file without tests can serve its whole package.
func (f testFile) runsIn(s suites.Suite) bool {
	if len(f.tests) == 0 || len(s.Tests) == 0 {
		return s.CoversFile(f.name)
	}
	return slices.ContainsFunc(s.Tests[path.Dir(f.name)], func(name string) bool {
		test, _, _ := strings.Cut(name, "/")
		return slices.Contains(f.tests, test)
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
