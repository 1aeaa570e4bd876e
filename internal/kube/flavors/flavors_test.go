package flavors

import (
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/labels"
)

func TestANodeBelongsToTheMostSpecificFlavor(t *testing.T) {
	s := Set{"rest": nil, "spot": {"type": "spot"}, "a100": {"gpu": "a"}, "h100": {"gpu": "h"}, "spot-h100": {"gpu": "h", "type": "spot"}}
	for node, want := range map[string]string{"": "rest", "gpu=h": "h100", "gpu=h,type=spot": "spot-h100", "gpu=a,type=spot": "a100"} {
		set, _ := labels.ConvertSelectorToLabelsMap(node)
		if got := s.Of(set); got != want {
			t.Errorf("%q has the flavor %q, want %q", node, got, want)
		}
	}
}

func TestListsAsPeopleTypeThem(t *testing.T) {
	for _, text := range []string{"h100,a100", " H100, A100\r\n", "h100 a100,h100,"} {
		if got, err := Listed(map[string]string{"k": text}, "k"); err != nil || !slices.Equal(got, []string{"h100", "a100"}) {
			t.Errorf("%q: got %q, %v", text, got, err)
		}
	}
	for _, text := range []string{`["h100"]`, "h100;a100", "a b c d e f g h i j k l m n o p q"} {
		if got, err := Listed(map[string]string{"k": text}, "k"); err == nil {
			t.Errorf("%q is accepted as %q", text, got)
		}
	}
}

func FuzzListed(f *testing.F) {
	f.Add("h100, A100")
	f.Fuzz(func(t *testing.T, text string) {
		names, _ := Listed(map[string]string{"k": text}, "k")
		if again, err := Listed(map[string]string{"k": strings.Join(names, ",")}, "k"); err != nil || !slices.Equal(again, names) {
			t.Errorf("%q becomes %q, %v", names, again, err)
		}
	})
}
