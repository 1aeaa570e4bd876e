package images

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"muster.sh/muster/cli/internal/clitest"
	"muster.sh/muster/internal/registryapi"
)

var testLogin = &registryapi.RegistryLogin{Host: "r.test", Username: "u", Password: "p"}

func readWithoutSpaces(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return strings.Join(strings.Fields(string(text)), "")
}

func TestStoreLoginKeepsOtherContent(t *testing.T) {
	const fresh = `{"auths":{"r.test":{"auth":"dTpw"}}}`
	for before, want := range map[string]string{
		"": fresh, "null": fresh, `{"auths": null}`: fresh, "\ufeff{}\r\n": fresh, "\xff\xfe{\x00}\x00": fresh,
		`{"auths":{"r.test":{"identitytoken":"old"}}}`: fresh,
		`{"auths":{"a":{"email":"e"}},"unknown":1}`:    `{"auths":{"a":{"email":"e"},"r.test":{"auth":"dTpw"}},"unknown":1}`,
	} {
		path, link := clitest.WriteFile(t, "config.json", before), filepath.Join(t.TempDir(), "link")
		if err := os.Symlink(path, link); err != nil {
			t.Fatal(err)
		}
		if _, err := storeLogin(link, testLogin); err != nil || readWithoutSpaces(t, path) != want {
			t.Errorf("%q: got %s and %v, want %s", before, readWithoutSpaces(t, path), err, want)
		}
	}
}

func TestFailedLoginLeavesTheFileUnchanged(t *testing.T) {
	for _, before := range []string{`{"auths":`, `{}{}`, `[]`, `{"credsStore":"not-installed"}`} {
		path := clitest.WriteFile(t, "config.json", before)
		if _, err := storeLogin(path, testLogin); err == nil || readWithoutSpaces(t, path) != before {
			t.Errorf("%s: got %s and %v", before, readWithoutSpaces(t, path), err)
		}
	}
}

func TestStoreLoginUsesTheCredentialHelper(t *testing.T) {
	helper := clitest.WriteFile(t, "docker-credential-fake", "#!/bin/sh\ncat > \"$0.$1\"\n")
	if err := os.Chmod(helper, 0o700); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", filepath.Dir(helper)+":"+os.Getenv("PATH"))
	for _, before := range []string{`{"credsStore":"fake"}`, `{"credsStore":"other","credHelpers":{"r.test":"fake"}}`} {
		path := clitest.WriteFile(t, "config.json", before)
		if _, err := storeLogin(path, testLogin); err != nil {
			t.Fatal(err)
		}
		file, secret := readWithoutSpaces(t, path), readWithoutSpaces(t, helper+".store")
		if !strings.HasPrefix(file, `{"auths":{"r.test":{}},"credHelpers":{"r.test":"fake"},`) || !strings.Contains(secret, `"Secret":"p"`) {
			t.Errorf("%s: the file has %s, and the helper got %s", before, file, secret)
		}
	}
}

func TestAuthFiles(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("DOCKER_CONFIG", dir)
	t.Setenv("XDG_RUNTIME_DIR", dir)
	t.Setenv("XDG_CONFIG_HOME", t.TempDir())
	docker, podman := filepath.Join(dir, "config.json"), filepath.Join(dir, "containers", "auth.json")
	if _, err := storeLogin(podman, testLogin); err != nil {
		t.Fatal(err)
	}
	for variable, want := range map[string][]string{"": {docker, podman}, docker: {docker}, "new.json": {docker, "new.json"}} {
		t.Setenv("REGISTRY_AUTH_FILE", variable)
		if got := authFiles(); !slices.Equal(got, want) {
			t.Errorf("REGISTRY_AUTH_FILE=%s: got %v, want %v", variable, got, want)
		}
	}
}
