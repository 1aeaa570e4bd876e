package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"

	"muster.sh/muster/hack/ci/results"
	"muster.sh/muster/hack/ci/snapshot"
)

// resultsDir holds the results. Change its version to discard them after a change to the way that inputs are found.
const resultsDir = "results-v1"

// localVariable is the environment variable from which tests get the path of muster-local and the other binaries.
const localVariable = "MUSTER_LOCAL"

// settingPattern matches the environment variables that change a check's behavior.
var settingPattern = regexp.MustCompile(`^(MUSTER_\w+|RAPID_\w+|CGO_\w+|GO(FLAGS|DEBUG|EXPERIMENT|RACE|OS|ARCH)|SPARK_HOME|TZ)=`)

// openStore takes a snapshot of the checkout in a named pool, and returns the results for it. Close its Files.
func (o *options) openStore(pool string, withBinaries bool) (results.Store, error) {
	if !filepath.IsAbs(o.cache) {
		return results.Store{}, fmt.Errorf("--cache: %q is not an absolute path", o.cache)
	}
	// These variables would lead a command out of its workspace.
	if err := errors.Join(os.Unsetenv(localVariable), os.Unsetenv("MUSTER_SRC")); err != nil {
		return results.Store{}, err
	}
	files, err := snapshot.Take(".", filepath.Join(o.cache, "ci", pool), withBinaries)
	store := results.Store{Dir: filepath.Join(o.cache, "ci", resultsDir), Files: files}
	store.Trim()
	return store, err
}

// resultKey returns the key of a check that the parts describe, and that runs with the given environment.
func resultKey(env []string, parts ...string) string {
	settings := slices.DeleteFunc(slices.Clone(env), func(v string) bool { return !settingPattern.MatchString(v) })
	slices.Sort(settings)
	return snapshot.Hash(runtime.Version(), fmt.Sprint(os.Getuid()), snapshot.Hash(settings...), snapshot.Hash(parts...))
}
