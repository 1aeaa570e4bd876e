package yamltext_test

import (
	"reflect"
	"testing"

	"sigs.k8s.io/yaml"

	"muster.sh/muster/internal/yamltext"
)

func TestEveryCharacterSurvives(t *testing.T) {
	for _, text := range []string{"plain", "yes", "1e3", "a\nb", "\x00", "\x7f", "\u0080", "\u0085", "\u2028", "\ufffe", "😀"} {
		want, got := map[string]any{"key " + text: text, "number": float64(1 << 40)}, map[string]any{}
		written, err := yamltext.Marshal(want)
		if err != nil || yaml.Unmarshal(written, &got) != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%q: got %v and %q", text, err, written)
		}
	}
}
