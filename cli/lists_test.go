package cli

import (
	"slices"
	"strings"
	"testing"
)

func TestListFlagsKeepAllLines(t *testing.T) {
	for _, text := range []string{"a,b,c", "a\nb\nc\n", "\uFEFFa\r\nb\r\n\r\nc\r", "a,\nb,c"} {
		for _, list := range [][]string{{"alert", "create", "to"}, {"submit", "spark", "jars"}, {"vm", "create", "ssh-key"}} {
			name := list[len(list)-1]
			cmd, _, err := NewRoot("muster").Find(list[:len(list)-1])
			if err == nil {
				err = cmd.ParseFlags([]string{"--" + name, text, "--" + name, "d"})
			}
			if err != nil {
				t.Fatal(err)
			}
			if got, err := cmd.Flags().GetStringSlice(name); !slices.Equal(got, []string{"a", "b", "c", "d"}) {
				t.Errorf("--%s %q: got %q, %v", name, text, got, err)
			}
			if strings.Contains(cmd.UsageString(), "(default [])") {
				t.Errorf("%s: the help shows an empty default", cmd.CommandPath())
			}
		}
	}
}
