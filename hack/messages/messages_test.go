// Package messages checks that programs decide by codes, not by the text of Muster's own messages.
package messages

import (
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// search matches a search in the text of an error or of a message.
var search = regexp.MustCompile(`strings\.(Contains|HasPrefix|HasSuffix|Cut|CutPrefix|CutSuffix|Index)\([\w.]*(\.Error\(\)|Message|\.Summary),`)

// foreign lists the files that search another system's messages, because that system has no code for the case.
var foreign = map[string][]string{
	"the Kubernetes API server and client": {
		"cli/internal/session/exec.go", "cli/internal/submit/submit.go", "internal/job/refusal/refusal.go", "internal/spark/admission/refusal.go",
		"notebooks-api/jobs/submit.go", "notebooks-api/problem/problem.go", "notebooks-api/workloads/fields.go",
		"operators/lightvm/provide.go", "operators/microservice/sync.go",
	},
	"the kubelet": {
		"cli/internal/explain/events.go", "internal/job/jobview/probes.go", "internal/job/podloss/podloss.go",
		"internal/pod/podport/podport.go", "internal/spark/report/fault.go",
	},
	"a library": {
		"internal/job/manifest/manifest.go", "internal/job/timetable/timetable.go", "notebooks-api/spark/livy/request.go",
		"operators/alerts/deliver/mail.go",
	},
}

func TestOnlyTheMessagesOfOtherSystemsAreSearched(t *testing.T) {
	root, found := os.DirFS("../.."), map[string]bool{}
	err := fs.WalkDir(root, ".", func(path string, entry fs.DirEntry, err error) error {
		if err == nil && entry.IsDir() && slices.Contains([]string{".git", "benchmarks", "dev", "hack", "node_modules", "test"}, entry.Name()) {
			return fs.SkipDir
		}
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		text, err := fs.ReadFile(root, path)
		found[path] = search.Match(text)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	for system, files := range foreign {
		for _, file := range files {
			if !found[file] {
				t.Errorf("%s no longer searches the messages of %s: remove it from the list", file, system)
			}
			delete(found, file)
		}
	}
	for file, searches := range found {
		if searches {
			t.Errorf("%s searches the text of a message: use a code or an error type", file)
		}
	}
}
