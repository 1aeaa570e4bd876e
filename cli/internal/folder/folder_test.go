package folder

import (
	"bytes"
	"compress/gzip"
	"crypto/ed25519"
	"crypto/x509"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"muster.sh/muster/internal/tarfile"
)

func write(t *testing.T, files map[string]string) string {
	t.Helper()
	dir := t.TempDir()
	for name, text := range files {
		at := filepath.Join(dir, name)
		err := os.MkdirAll(filepath.Dir(at), 0o755)
		if target, isLink := strings.CutPrefix(text, "-> "); err == nil && isLink {
			err = os.Symlink(strings.ReplaceAll(target, "$DIR", dir), at)
		} else if err == nil {
			err = os.WriteFile(at, []byte(text), 0o700)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func pack(t *testing.T, dir string) (*Folder, []byte) {
	t.Helper()
	f, err := Read(dir, 1<<20)
	if err != nil {
		t.Fatal(err)
	}
	var archive bytes.Buffer
	if err := f.Pack(t.Context(), &archive, func(int64) {}); err != nil {
		t.Fatal(err)
	}
	return f, archive.Bytes()
}

func TestAFolderArrivesWithoutItsSkippedPaths(t *testing.T) {
	const header = "-----BEGIN " + "PRIVATE KEY-----"
	kept := map[string]string{
		".gitignore": "\uFEFF*.log\r\n# comment\r\n/data/\r\n", "train.py": "header = '" + header + "'", "src/.gitignore": "!keep.log",
		"src/keep.log": "kept", "src/data/März 1.csv": "1", "src/absolute": "-> $DIR/train.py", "caf\xe9": "Latin-1",
	}
	skipped := map[string]string{
		"run.log": "", "data/big": "", ".git/HEAD": "", "py/pyvenv.cfg": "", "src/.env.local": "", "outside": "-> /etc/passwd", "up": "-> ..",
		"broken": "-> nothing", "key.json": `{"private_key": "` + header + `\n` + strings.Repeat("A", 64) + `"}`,
	}
	der, _ := x509.MarshalPKCS8PrivateKey(ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)))
	maps.Copy(skipped, map[string]string{"key.der": string(der), "prod.env": "", ".aws/credentials": "", ".netrc": ""})
	all := maps.Clone(kept)
	maps.Copy(all, skipped)
	f, archive := pack(t, write(t, all))
	dest := t.TempDir()
	unpacked, err := gzip.NewReader(bytes.NewReader(archive))
	if err == nil {
		_, err = tarfile.Extract(unpacked, ".", dest)
	}
	if err != nil {
		t.Fatal(err)
	}
	kept["src/absolute"] = kept["train.py"]
	for name, want := range kept {
		if got, err := os.ReadFile(filepath.Join(dest, name)); err != nil || string(got) != want {
			t.Errorf("%s: got %q, %v", name, got, err)
		}
	}
	reported := slices.Concat(slices.Collect(maps.Values(f.Skipped))...)
	for name := range skipped {
		isReported := slices.Contains(reported, name) || slices.Contains(reported, filepath.Dir(name))
		if _, err := os.Lstat(filepath.Join(dest, name)); err == nil || !isReported {
			t.Errorf("%s: got the error %v, and the report %q", name, err, reported)
		}
	}
}

func TestEqualFoldersHaveEqualArchives(t *testing.T) {
	files := map[string]string{"a/b": "text", ".gitignore": "a", IgnoreFile: "c", "c": ""}
	first, second := write(t, files), write(t, files)
	if err := os.Chtimes(filepath.Join(second, "a/b"), time.Time{}, time.Unix(1, 0)); err != nil {
		t.Fatal(err)
	}
	f, archive := pack(t, first)
	if _, other := pack(t, second); !bytes.Equal(archive, other) {
		t.Error("the archives differ")
	}
	if got := f.DescribeSkipped(); !slices.Equal(got, []string{"skipped (listed in .musterignore): c"}) {
		t.Errorf("got %q", got)
	}
}

func TestTheLimitCountsOnlyTheSelectedFiles(t *testing.T) {
	dir := write(t, map[string]string{"a/b": "text", ".gitignore": "c", "c": "ignored"})
	if _, err := Read(dir, 5); err != nil {
		t.Error(err)
	}
	if _, err := Read(dir, 4); err == nil {
		t.Error("a folder that exceeds the limit by one byte is accepted")
	}
	// Reading this sparse file would take hours.
	if err := os.Truncate(filepath.Join(dir, "a/b"), 1<<42); err != nil {
		t.Fatal(err)
	}
	if _, err := Read(dir, 5); err == nil || !strings.Contains(err.Error(), "largest parts are a (4.0 TiB), ") {
		t.Errorf("got %v", err)
	}
}

func TestASubfolderInheritsThePatternsOfItsRepository(t *testing.T) {
	repository := write(t, map[string]string{
		".git/info/exclude": "notes", ".gitignore": "secrets.yaml\n/run/data\n/scratch", "run/.gitignore": "/out", "scratch/secrets.yaml": "",
		"run/secrets.yaml": "", "run/data": "", "run/out": "", "run/notes": "", "run/src/out": "",
	})
	for dir, want := range map[string][]string{"run": {"data", "notes", "out", "secrets.yaml"}, "scratch": nil} {
		if f, _ := pack(t, filepath.Join(repository, dir)); !slices.Equal(f.Skipped["listed in .gitignore"], want) {
			t.Errorf("%s: skipped %q, want %q", dir, f.Skipped, want)
		}
	}
}
