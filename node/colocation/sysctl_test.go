package colocation

import (
	"slices"
	"strings"
	"testing"
)

var allowed = []string{"net.core.somaxconn", "net.ipv4.tcp_rmem"}

func TestSysctlsMayHaveAnyWhiteSpace(t *testing.T) {
	got, err := parseSysctls(" net.core.somaxconn = 1,\r\nnet.ipv4.tcp_rmem=1\t2  3,\n", allowed)
	if want := [][2]string{{allowed[0], "1"}, {allowed[1], "1 2 3"}}; !slices.Equal(got, want) {
		t.Errorf("got %q and %v, want %q", got, err, want)
	}
}

func FuzzSysctls(f *testing.F) {
	for _, seed := range []string{
		"net.core.somaxconn", "net.core.somaxconn=1\nkernel.panic=1", "net/../kernel/panic=1", "=1", strings.Repeat("net.core.somaxconn=1,", 3),
	} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		sysctls, _ := parseSysctls(text, allowed)
		for i, s := range sysctls {
			if !slices.Contains(allowed, s[0]) || s[1] == "" || strings.Contains(s[1], "\n") || i >= len(allowed) {
				t.Errorf("got %q", sysctls)
			}
		}
	})
}
