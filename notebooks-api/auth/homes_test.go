package auth

import "testing"

func TestTheFirstListedGroupDecidesTheDefaultNamespace(t *testing.T) {
	var homes Homes
	for entry, valid := range map[string]bool{"nlp": false, "=group": false, "nlp=CN=ml,OU=teams": true} {
		if err := homes.Set(entry); (err == nil) != valid {
			t.Errorf("%s: got %v", entry, err)
		}
	}
	homes = append(homes, "vision=cv")
	for want, groups := range map[string][]string{"nlp": {"cv", "CN=ml,OU=teams"}, "vision": {"cv"}, "default": {"CN"}} {
		if got := (&Caller{Name: "ann", home: homes.of(groups)}).Home(); got != want {
			t.Errorf("%q: got %s, want %s", groups, got, want)
		}
	}
}
