package submit

import (
	"reflect"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func TestArrayRanges(t *testing.T) {
	for text, want := range map[string][2]int{"": {}, "0-0": {1, 0}, "0-99%10": {100, 10}, "%4": {0, 4}} {
		if size, limit, err := parseArray(text); err != nil || [2]int{size, limit} != want {
			t.Errorf("%q: got %d, %d, %v", text, size, limit, err)
		}
	}
	for _, text := range []string{"1-100", "100", "0-9%0", "0,2", "0-9:2"} {
		if _, _, err := parseArray(text); err == nil {
			t.Errorf("%q is accepted", text)
		}
	}
}

func TestRowsAsPeopleSaveThem(t *testing.T) {
	want := []map[string]string{{"lr": "0.1", "name": "a, b"}, {"lr": "0.2", "name": ""}}
	for _, text := range []string{
		"lr,name\n0.1,\"a, b\"\n0.2,\n", "\r\nlr;name;\r\n0.1;a, b;\r\n;;\r\n0.2;;", "sep=;\rlr;name\r0.1;a, b\r0.2;", "lr\tname\n0.1\ta, b\n0.2\t",
		"\"name\", lr \n\"a, b\", 0.1\n,0.2", ",lr,name\n0,0.1,\"a, b\"\n1,0.2,",
	} {
		if got, err := parseRows([]byte(text)); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%q: got %v, %v", text, got, err)
		}
	}
	for text, want := range map[string]string{"": "needs a row", "a,b\n1": "line 2", "a\n1,5": "line 2: column 2", "a,a\n1,2": "two columns"} {
		if _, err := parseRows([]byte(text)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", text, err, want)
		}
	}
	rapid.Check(t, func(t *rapid.T) {
		rows, err := parseRows([]byte(rapid.StringOf(rapid.SampledFrom([]rune("ab,;\t\" \r\n"))).Draw(t, "text")))
		if (err == nil) == (len(rows) == 0) {
			t.Fatalf("got %v, %v", rows, err)
		}
	})
}
