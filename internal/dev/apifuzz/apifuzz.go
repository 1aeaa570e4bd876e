// Package apifuzz fuzzes an HTTP API with valid and invalid requests that are generated from the API's OpenAPI
// document. The test fails if a request causes a server error or a response that violates the document.
package apifuzz

import (
	_ "embed"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/internal/dev/testinstall"
)

// versions pins schemathesis, which generates the requests, and all its dependencies. Other versions would generate
// different requests from the same seed.
//
//go:embed versions.txt
var versions []byte

// settings avoid responses that never end: followed logs, and the events of a job.
const settings = `
[parameters]
"query.follow" = "false"

[[operations]]
include-operation-id = "follow-job"
enabled = false
`

// Run sends requests that are generated from a fixed seed. It sends a few requests per operation, or keeps sending for
// three minutes if slow tests are enabled. It skips the test if schemathesis cannot be installed.
func Run(t *testing.T, server, token string) {
	t.Helper()
	arguments := []string{
		"-c", "from schemathesis.cli import schemathesis; schemathesis()", "run",
		server + "/openapi.json", "--header", "Authorization: Bearer " + token,
		"--seed", "1", "--no-color", "--no-shrink", "--continue-on-failure",
		"--suppress-health-check", "all", "--warnings", "off", "--generation-database", "none",
		"--checks",
		"not_a_server_error,response_schema_conformance,status_code_conformance,content_type_conformance,response_headers_conformance",
	}
	if slowtest.Wanted() {
		arguments = append(arguments, "--phases", "examples,coverage,fuzzing", "--max-time", "180")
	} else {
		arguments = append(arguments, "--phases", "fuzzing", "--max-examples", "3")
	}
	run := exec.CommandContext(t.Context(), installSchemathesis(t), arguments...)
	run.Dir = t.TempDir()
	if err := os.WriteFile(filepath.Join(run.Dir, "schemathesis.toml"), []byte(settings), 0o644); err != nil {
		t.Fatal(err)
	}
	if text, err := run.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, text)
	}
}

// installSchemathesis installs schemathesis on first use and returns the path of its Python.
func installSchemathesis(t *testing.T) string {
	t.Helper()
	list := filepath.Join(t.TempDir(), "versions.txt")
	if err := os.WriteFile(list, versions, 0o644); err != nil {
		t.Fatal(err)
	}
	return testinstall.Venv(t, "schemathesis-4.32.5-venv", []string{"--requirement", list})
}
