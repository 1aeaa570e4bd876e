package submit

import (
	"archive/zip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"k8s.io/apimachinery/pkg/util/validation"
	"pgregory.net/rapid"
)

// Every application name and file name yields a valid object name.
func TestObjectNameIsAlwaysValid(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		given, file := rapid.String().Draw(t, "given"), rapid.String().Draw(t, "file")
		if name := objectName(given, file); validation.IsDNS1035Label(name) != nil || len(name) > 63 {
			t.Fatalf("name %q and file %q: got %q", given, file, name)
		}
	})
	for file, want := range map[string]string{
		"local:///opt/My App_2.py": "my-app-2-", "https://x/etl.jar": "etl-", "s3a://b/2024.R": "spark-",
		"local:///" + strings.Repeat("long", 30) + ".py": strings.Repeat("long", 12) + "lo-",
	} {
		if name := objectName("", file); !strings.HasPrefix(name, want) || len(name) != len(want)+5 {
			t.Errorf("%s is named %s; want %s and five more", file, name, want)
		}
	}
}

func TestWarningsAreLimited(t *testing.T) {
	conf := map[string]string{}
	for _, letter := range "abcdefghijklmnop" {
		conf[string(letter)] = "1"
	}
	if warnings := dropIgnored(conf); len(warnings) != 11 || !slices.Contains(warnings, "6 more settings are ignored") || len(conf) > 0 {
		t.Errorf("got the warnings %q and the remaining settings %v", warnings, conf)
	}
}

func TestLikelyMistakesInSparkFlagsGetAWarning(t *testing.T) {
	f := &sparkFlags{}
	if f.memory("4"); len(f.warnings) != 1 || !strings.Contains(f.warnings[0], "4 MiB") {
		t.Errorf("a size without a unit: got the warnings %q", f.warnings)
	}
	warnings := misplacedFlags([]string{"--dry-run", "--epochs=3", "queue", "--"})
	if len(warnings) != 1 || !strings.HasPrefix(warnings[0], "--dry-run is passed to the application") {
		t.Errorf("a flag after the application: got the warnings %q", warnings)
	}
}

func TestAFolderContributesOnlyItsPythonFiles(t *testing.T) {
	folder := filepath.Join(t.TempDir(), "etl")
	if err := os.CopyFS(folder, fstest.MapFS{"__init__.py": {}, "io/s3.py": {}, ".env": {}, ".venv/x.py": {}, "key.pem": {}}); err != nil {
		t.Fatal(err)
	}
	name, err := zipModules(folder+"/", t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	archive, err := zip.OpenReader(name)
	if err != nil {
		t.Fatal(err)
	}
	defer archive.Close()
	var got []string
	for _, file := range archive.File {
		got = append(got, file.Name)
	}
	if want := []string{"etl/__init__.py", "etl/io/", "etl/io/s3.py"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
