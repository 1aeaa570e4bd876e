package main

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"muster.sh/muster/hack/ci/snapshot"
)

// listedPackage is a package in the output of "go list".
type listedPackage struct {
	ImportPath, Dir, ForTest string
	Module                   struct{ Main bool }
	Match, Imports           []string

	GoFiles, CgoFiles, CFiles, HFiles, SFiles, EmbedFiles, IgnoredGoFiles, TestGoFiles, XTestGoFiles []string
}

const listedFields = "ImportPath,Dir,ForTest,Module,Match,Imports," +
	"GoFiles,CgoFiles,CFiles,HFiles,SFiles,EmbedFiles,IgnoredGoFiles,TestGoFiles,XTestGoFiles"

// testPackage is a package that has tests.
type testPackage struct {
	importPath string
	dir        string // relative to the root
	digest     string // of the test binary's sources in this module
	concurrent bool   // the race detector could find something
}

// concurrencyPattern matches code that starts goroutines, or expects to be called from several.
var concurrencyPattern = regexp.MustCompile(`(?m)^\s*go \w|\bchan\b|\.Parallel\(\)|"(sync|sync/atomic|net/http/httptest|\S*/errgroup)"$`)

// reducedUnderRace is the file with which a package does less work under the race detector.
const reducedUnderRace = "race_test.go"

// listTests returns the packages with tests that match a pattern but none of the exceptions, in the order of the
// patterns.
func listTests(files *snapshot.Snapshot, b build, patterns, exceptions []string) ([]testPackage, error) {
	cmd := b.list(files.Dir, slices.Concat([]string{"-deps", "-test", "-json=" + listedFields}, patterns, exceptions)...)
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("list packages: %w", err)
	}
	var matched []listedPackage
	digests := map[string]string{}
	for decoder := json.NewDecoder(bytes.NewReader(out)); decoder.More(); {
		var p listedPackage
		if err := decoder.Decode(&p); err != nil {
			return nil, err
		}
		if !p.Module.Main {
			continue
		}
		if p.Dir, err = filepath.Rel(files.Dir, p.Dir); err != nil {
			return nil, err
		}
		digests[p.ImportPath] = p.digest(files, digests)
		if p.ForTest == "" && p.firstMatch(patterns) >= 0 && p.firstMatch(exceptions) < 0 {
			matched = append(matched, p)
		}
	}
	slices.SortFunc(matched, func(a, b listedPackage) int {
		return cmp.Or(a.firstMatch(patterns)-b.firstMatch(patterns), strings.Compare(a.Dir, b.Dir))
	})
	var tested []testPackage
	for _, p := range matched {
		if digest, found := digests[p.ImportPath+".test"]; found {
			tested = append(tested, testPackage{p.ImportPath, p.Dir, digest, p.concurrent(files.Dir)})
		}
	}
	return tested, nil
}

func (p listedPackage) firstMatch(patterns []string) int {
	return slices.IndexFunc(patterns, func(pattern string) bool { return slices.Contains(p.Match, strings.TrimSuffix(pattern, "/")) })
}

// digest combines a package's files with the digests of its imports, which "go list" prints first.
func (p listedPackage) digest(files *snapshot.Snapshot, imports map[string]string) string {
	inputs := []snapshot.Input{"go.mod", "go.sum"}
	for _, name := range slices.Concat(p.GoFiles, p.CgoFiles, p.CFiles, p.HFiles, p.SFiles, p.EmbedFiles) {
		if !filepath.IsAbs(name) { // not the generated main function of a test binary
			inputs = append(inputs, snapshot.Input(filepath.Join(p.Dir, name)))
		}
	}
	digests := []string{files.Digest(inputs...)}
	for _, name := range p.Imports {
		digests = append(digests, imports[name])
	}
	return snapshot.Hash(digests...)
}

// concurrent reports whether the package or its tests have concurrent code, and all its tests can run with the detector.
func (p listedPackage) concurrent(root string) bool {
	if slices.Contains(p.IgnoredGoFiles, reducedUnderRace) {
		return false
	}
	return slices.ContainsFunc(slices.Concat(p.GoFiles, p.TestGoFiles, p.XTestGoFiles), func(name string) bool {
		text, _ := os.ReadFile(filepath.Join(root, p.Dir, name)) // The compiler reports an unreadable file.
		return concurrencyPattern.Match(text)
	})
}
