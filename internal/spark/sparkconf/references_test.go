package sparkconf

import (
	"maps"
	"strings"
	"testing"
)

func TestReferencesAreReplacedWithinBounds(t *testing.T) {
	long := strings.Repeat("x", 1<<20)
	for _, test := range []struct {
		name, value, want string
		others            Properties
		refused           string
	}{
		{name: "text without a reference stays as it is, however long", value: long, want: long},
		{name: "a nested reference", value: "${a}/jar", others: Properties{"a": "${b}/lib", "b": "/opt"}, want: "/opt/lib/jar"},
		{name: "a setting of ordinary length", value: "${a}", others: Properties{"a": strings.Repeat("x", 10_000)}, want: strings.Repeat("x", 10_000)},
		{name: "a reference to an unset key", value: "${a}", refused: "not set"},
		{name: "a cycle", value: "${a}", others: Properties{"a": "${key}"}, refused: "circular"},
		{name: "a thousand references to a long setting", value: strings.Repeat("${a}", 1024), others: Properties{"a": long}, refused: "longer than"},
		{name: "levels that multiply", value: strings.Repeat("${a}", 100), others: Properties{"a": strings.Repeat("${b}", 100), "b": strings.Repeat("${c}", 100), "c": "x"}, refused: "too long"},
	} {
		t.Run(test.name, func(t *testing.T) {
			props := Properties{"key": test.value}
			maps.Copy(props, test.others)
			r := NewReader(props, "4.0.0")
			_, got, _ := r.Text("key")
			if test.refused == "" {
				if r.Err() != nil || got != test.want {
					t.Errorf("reads %d bytes and the error %v, want %d bytes", len(got), r.Err(), len(test.want))
				}
				return
			}
			if r.Err() == nil || !strings.Contains(r.Err().Error(), test.refused) {
				t.Errorf("got %v, want an error with %q", r.Err(), test.refused)
			}
		})
	}
}

// The memory that one setting can allocate is bounded, whatever it refers to.
func TestReferencesTakeNoMoreMemoryThanTheirBounds(t *testing.T) {
	props := Properties{"key": strings.Repeat("${a}", 1024), "a": strings.Repeat("x", 1<<20)}
	result := testing.Benchmark(func(b *testing.B) {
		b.ReportAllocs()
		for range b.N {
			NewReader(props, "4.0.0").Text("key")
		}
	})
	// Without a bound, this allocates a gigabyte. The race detector makes regexp's pools drop their contents.
	if got := result.AllocedBytesPerOp(); got > 32<<20 {
		t.Errorf("reading it takes %d bytes", got)
	}
}
