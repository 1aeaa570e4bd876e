package compat

import (
	"bytes"
	"cmp"
	"encoding/json"
	"io"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"strings"
	"testing"
	"time"

	"muster.sh/muster/internal/dev/guidetest"
)

// user runs steps against a local cluster. It uses only the binaries, so it works with every release.
type user struct {
	t         *testing.T
	dir       string
	env       []string
	variables map[string]string
}

func newUser(t *testing.T) *user {
	if testing.Short() {
		t.Skip("starts a whole cluster: not with -short")
	}
	u := &user{t: t, dir: t.TempDir(), env: guidetest.ClusterEnvironment(t), variables: map[string]string{}}
	output := func(command string) string {
		r := u.do(step{Do: command})
		if r.Code != 0 {
			t.Fatalf("%s: %s", command, r.output)
		}
		return strings.TrimSpace(r.output)
	}
	t.Cleanup(func() { output("muster-local down") })
	ready := output("muster-local up --sim-nodes 1 --sim-node-shape cpu=16,memory=64Gi")
	u.variables["URL"] = regexp.MustCompile(`http://127\.0\.0\.1:\d+`).FindString(ready)
	u.variables["TOKEN"], u.variables["KUBECONFIG"] = output("muster-local token"), output("muster-local kubeconfig")
	return u
}

func (u *user) expand(text string) string {
	return os.Expand(text, func(name string) string { return u.variables[name] })
}

func (u *user) do(s step) result {
	r := result{Do: s.Do}
	var data []byte
	if method, path, _ := strings.Cut(s.Do, " "); strings.HasPrefix(path, "/") {
		data = u.request(method, path, s, &r)
	} else {
		data = u.command(s, &r)
	}
	_ = json.Unmarshal(data, &r.JSON) // Other output is for people.
	if s.Save != "" {
		var created struct{ ID, URL json.RawMessage }
		must(u.t, json.Unmarshal(data, &created))
		u.variables[s.Save] = strings.Trim(cmp.Or(string(created.ID), string(created.URL)), `"`)
	}
	return r
}

func (u *user) request(method, path string, s step, r *result) []byte {
	request, err := http.NewRequestWithContext(u.t.Context(), method, u.expand("$URL"+path), strings.NewReader(u.expand(s.Body)))
	must(u.t, err)
	request.Header.Set("Authorization", u.expand("Bearer $TOKEN"))
	if json.Valid([]byte(s.Body)) {
		request.Header.Set("Content-Type", "application/json")
	}
	for name, value := range s.Header {
		request.Header.Set(name, value)
	}
	response, err := http.DefaultClient.Do(request)
	must(u.t, err)
	defer response.Body.Close()
	data, err := io.ReadAll(response.Body)
	must(u.t, err)
	r.Code, r.output = response.StatusCode, string(data)
	r.Type, _, _ = strings.Cut(response.Header.Get("Content-Type"), ";")
	return data
}

func (u *user) command(s step, r *result) []byte {
	var stdout, stderr bytes.Buffer
	cmd := exec.Command("timeout", "5m", "bash", "-c", s.Do)
	cmd.Dir, cmd.Stdin, cmd.Stdout, cmd.Stderr, cmd.WaitDelay = u.dir, strings.NewReader(u.expand(s.Body)), &stdout, &stderr, time.Second
	cmd.Env = append(cmd.Env, u.env...)
	for name, value := range u.variables {
		cmd.Env = append(cmd.Env, name+"="+value)
	}
	if err := cmd.Run(); cmd.ProcessState == nil {
		u.t.Fatal(err)
	}
	r.Code, r.output = cmd.ProcessState.ExitCode(), stdout.String()+stderr.String()
	return stdout.Bytes()
}
