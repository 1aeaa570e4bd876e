package jobs

import (
	"encoding/json"
	"os"
	"strings"
	"testing"
	"unicode/utf16"

	"sigs.k8s.io/yaml"
)

func TestAManifestIsTheSameHoweverItWasSaved(t *testing.T) {
	clean, err := os.ReadFile("../../docs/examples/job.json")
	if err != nil {
		t.Fatal(err)
	}
	asYAML, err := yaml.JSONToYAML(clean)
	if err != nil {
		t.Fatal(err)
	}
	wide := []byte{0xff, 0xfe} // UTF-16, as PowerShell writes it
	for _, unit := range utf16.Encode([]rune(string(asYAML))) {
		wide = append(wide, byte(unit), byte(unit>>8))
	}
	o, err := parseManifest(clean)
	if err != nil {
		t.Fatal(err)
	}
	want := requestDigest(o.Object, "", SubmitOptions{})
	for name, text := range map[string]string{
		"with a byte-order mark":         "\ufeff" + string(clean),
		"as YAML":                        string(asYAML),
		"with Windows line ends":         strings.ReplaceAll(string(asYAML), "\n", "\r\n"),
		"in UTF-16":                      string(wide),
		"with a separator, and comments": "# ours\n---\n" + string(asYAML) + "---\n# the end\n",
		"with tabs":                      "\t" + strings.ReplaceAll(string(clean), "  ", "\t"),
	} {
		o, err := parseManifest([]byte(text))
		if err != nil {
			t.Errorf("%s: %v", name, err)
		} else if requestDigest(o.Object, "", SubmitOptions{}) != want {
			t.Errorf("%s: the parsed job differs", name)
		}
	}
	if shown, err := json.Marshal(example()); err != nil {
		t.Error(err)
	} else if mustDigest(t, shown) != want {
		t.Errorf("docs/examples/job.json differs from the OpenAPI example; change the file, or the function example, which returns:\n%s", shown)
	}
}

func mustDigest(t *testing.T, text []byte) string {
	t.Helper()
	o, err := parseManifest(text)
	if err != nil {
		t.Fatal(err)
	}
	return requestDigest(o.Object, "", SubmitOptions{})
}

func TestInvalidManifestsAreRejectedWithTheCause(t *testing.T) {
	for name, c := range map[string]struct{ text, want string }{
		"nothing":                   {"", "has no manifest"},
		"only comments":             {"# later\n---\n", "has no manifest"},
		"two jobs":                  {"kind: Job\n---\nkind: Job\n", "2 documents"},
		"a list":                    {"[1, 2]", "the manifest is not an object"},
		"a word":                    {"hello", "cannot parse"},
		"a duplicate key":           {"kind: Job\nkind: TFJob\n", "already"},
		"another encoding":          {"kind: J\xf6b\n", "UTF-8"},
		"deep JSON":                 {strings.Repeat(`{"a":`, 100) + "1" + strings.Repeat("}", 100), "nested deeper than 64"},
		"flat aliases":              {"a: &a " + strings.Repeat("x", 100_000) + "\nb: [" + strings.Repeat("*a,", 10_000) + "]", "expand to more than 2 MiB"},
		"aliases in many documents": {strings.Repeat("---\na: &a "+strings.Repeat("x", 1000)+"\nb: ["+strings.Repeat("*a,", 1000)+"]\n", 3), "expand to more than 2 MiB"},
		"a long key":                {`{"` + strings.Repeat("k", 3000) + `": [1]}`, "longer than 2048"},
		"a long path":               {strings.Repeat(`{"`+strings.Repeat("k", 100)+`": [`, 30) + strings.Repeat("]}", 30), "longer than 2048"},
		"very deep JSON":            {strings.Repeat("[", 500_000), "cannot parse"},
		"aliases that explode":      {"a: &a [x,x,x,x,x,x,x,x,x]\nb: &b [*a,*a,*a,*a,*a,*a,*a,*a,*a]\nc: &c [*b,*b,*b,*b,*b,*b,*b,*b,*b]\nd: &d [*c,*c,*c,*c,*c,*c,*c,*c,*c]\ne: &e [*d,*d,*d,*d,*d,*d,*d,*d,*d]\nf: &f [*e,*e,*e,*e,*e,*e,*e,*e,*e]\ng: [*f,*f,*f,*f,*f,*f,*f,*f,*f]\n", "cannot parse"},
	} {
		if _, err := parseManifest([]byte(c.text)); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %.300v, want %q", name, err, c.want)
		}
	}
	for text, want := range map[string]string{
		"kind: Deployment": "a Deployment is not a job", "{}": "has no kind", "kind: Job\napiVersion: v1": `apiVersion "v1": Use apiVersion: batch/v1`,
	} {
		o, err := parseManifest([]byte(text))
		if err != nil {
			t.Fatal(err)
		}
		if _, err := submittableKind(o); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", text, err, want)
		}
	}
}

func FuzzReadDoesNotPanic(f *testing.F) {
	for _, seed := range []string{`{"a\"": ["}", {"b\\": "\\"}], "c": {}}`, "a: &a {b: [1]}\nc: *a\n---\n", "{}", "\ufeff[]", "null", "--- x"} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		if o, err := parseManifest(text); (o == nil) == (err == nil) {
			t.Errorf("got %v and %v, want either an object or an error", o, err)
		}
	})
}

func TestAValueOfTheWrongTypeIsReportedWithoutGoTypes(t *testing.T) {
	for text, want := range map[string]string{
		`metadata: {annotations: {a: 7200}}`: "metadata.annotations.a: invalid value 7200: use a string, in quotes",
		`kind: [Job]`:                        `kind: invalid value ["Job"]: use a string`,
		`{"spec": 1e999}`:                    "unexpected number 1e999: use a smaller number",
	} {
		if _, err := parseManifest([]byte(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", text, err, want)
		}
	}
}
