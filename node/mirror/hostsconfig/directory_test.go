package hostsconfig

import (
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/pelletier/go-toml/v2"
)

var testMirror = Mirror{Address: "127.0.0.1:10271", Certificate: []byte("mirror"), NodeIP: "10.0.0.7"}

func directoryOf(t *testing.T, files map[string]string) Directory {
	d := Directory{Path: t.TempDir(), DockerPath: t.TempDir()}
	for name, content := range files {
		if err := replace(filepath.Join(d.Path, name), []byte(content)); err != nil {
			t.Fatal(err)
		}
	}
	return d
}

// filesOf returns the content of each file, and "" for each directory.
func filesOf(d Directory) map[string]string {
	files := map[string]string{}
	_ = fs.WalkDir(os.DirFS(d.Path), ".", func(name string, _ fs.DirEntry, _ error) error {
		content, _ := os.ReadFile(filepath.Join(d.Path, name))
		files[name] = string(content)
		return nil
	})
	return files
}

func TestRegistriesKeepTheirSettings(t *testing.T) {
	d := directoryOf(t, map[string]string{
		"plain_5000_/hosts.toml": "server = 'http://plain:5000'",
		"private/hosts.toml":     "server = \"https://private\"\r\n\r\n[host.\"https://private\"]\r\n  ca = \"ca.crt\"\r\n",
		"private/ca.crt":         "private authority",
		"proxied/hosts.toml": "client = [\n['a', 'b']\n]\n[host.'https://push']\ncapabilities = ['push']\n" +
			"[host.'https://harbor/v2/hub']\noverride_path = true\nskip_verify = true\n[host.'https://second']\n",
		"client/hosts.toml":  "client = 'client.pem'\n",
		"headers/hosts.toml": "[host.'https://headers']\n[host.'https://headers'.header]\nauthorization = 'Basic x'\n",
		"broken/hosts.toml":  "server = ",
		"docker/ca.crt":      "Docker's layout",
	})
	before := filesOf(d)
	for range 2 {
		if skipped, err := d.Apply(testMirror); err != nil || len(skipped) != 4 {
			t.Fatalf("skipped %q: %v", skipped, err)
		}
	}
	after := filesOf(d)
	for name, want := range map[string]string{
		"plain_5000_": "skip_verify = false", "private": `"ca.crt"]`, "proxied": "skip_verify = true", "_default": "[host.",
		"client": "", "headers": "", "broken": "", "docker": "",
	} {
		path := name + "/hosts.toml"
		if got := after[path]; want == "" && got != before[path] ||
			want != "" && (!strings.Contains(blockPattern.FindString(got), want) || strings.Count(got, testMirror.Address) != 1) {
			t.Errorf("%s is now:\n%s", path, got)
		}
	}
	for registry, want := range map[string]string{
		"plain:5000": "http://plain:5000/v2", "private": "https://private/v2", "proxied": "https://harbor/v2/hub",
		"docker.io": "https://registry-1.docker.io/v2", "httpbin.example:444": "https://httpbin.example:444/v2",
		"client": "", "docker": "", "../private": "", "a@b": "", "": "",
	} {
		u, err := d.Upstream(registry)
		if (err != nil) != (want == "") || err == nil && (u.URL.String() != want || (u.Authorities != "") != (registry == "private")) {
			t.Errorf("%s has the upstream %+v and the error %v, want %q", registry, u, err, want)
		}
	}
	if err := d.Restore(); err != nil || !maps.Equal(filesOf(d), before) {
		t.Errorf("got the files %q and the error %v, want %q", filesOf(d), err, before)
	}
}

func TestOtherPeerToPeerMirrorsAreLeftAlone(t *testing.T) {
	for name, config := range map[string]string{
		"Spegel":    "[host.'http://10.0.0.7:30020']\ncapabilities = ['pull', 'resolve']\n",
		"Dragonfly": "[host.'http://127.0.0.1:4001']\ncapabilities = ['pull', 'resolve']\n[host.'http://127.0.0.1:4001'.header]\nX-Dragonfly-Registry = 'a'\n",
	} {
		d := directoryOf(t, map[string]string{"plain/hosts.toml": "server = 'http://plain'\n"})
		want := filesOf(d)
		if _, err := d.Apply(testMirror); err != nil {
			t.Fatal(err)
		}
		want["docker.io"], want["docker.io/hosts.toml"] = "", config
		if err := replace(filepath.Join(d.Path, "docker.io/hosts.toml"), []byte(config)); err != nil {
			t.Fatal(err)
		}
		if skipped, err := d.Apply(testMirror); err != nil || len(skipped) != 1 || !maps.Equal(filesOf(d), want) {
			t.Errorf("%s: got the files %q, and skipped %q: %v", name, filesOf(d), skipped, err)
		}
	}
}

func TestDockersCertificatesAreNotHidden(t *testing.T) {
	d := directoryOf(t, nil)
	d.DockerPath = directoryOf(t, map[string]string{"private/ca.crt": "authority"}).Path
	if skipped, err := d.Apply(testMirror); err != nil || len(skipped) != 1 || filesOf(d)["_default/hosts.toml"] != "" {
		t.Errorf("got the files %q, and skipped %q: %v", filesOf(d), skipped, err)
	}
}

func FuzzTheMirrorIsAddedAndRemovedWithoutOtherChanges(f *testing.F) {
	for _, text := range []string{
		"", "server = 'a'", "# [host.a]", "[host]\n[host.a]", "host = {}", "[header]\na = 'b'\n[host.b]\nca = ['x', 1]", "\ufeffserver = 'a'",
		"a = '''\n[host.x]\n'''\n  [ 'host' . \"y\" ]\r\n",
	} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		parsed, err := parse("", []byte(text))
		if err != nil {
			return
		}
		changed, err := parsed.withMirror(testMirror.Address)
		if err != nil {
			return
		}
		var content map[string]any
		err = toml.Unmarshal(changed, &content)
		hosts, _ := content["host"].(map[string]any)
		if restored := blockPattern.ReplaceAll(changed, nil); err != nil || hosts["https://"+testMirror.Address] == nil || string(restored) != string(parsed.text) {
			t.Errorf("%q became %q: %v", text, changed, err)
		}
	})
}
