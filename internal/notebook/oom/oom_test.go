package oom

import (
	"testing"
	"testing/fstest"
)

func TestBothCgroupVersionsAreRead(t *testing.T) {
	for name, tc := range map[string]struct {
		files map[string]string
		kills int64
		known bool
		limit string
	}{
		"v2": {map[string]string{
			"memory.events": "low 0\nhigh 0\nmax 40\noom 1\noom_kill 2\noom_group_kill 0\n", "memory.max": "2147483648\n",
		}, 2, true, "2Gi"},
		"v1": {map[string]string{
			"memory/memory.oom_control": "oom_kill_disable 0\nunder_oom 0\noom_kill 3\n", "memory/memory.limit_in_bytes": "268435456\n",
		}, 3, true, "256Mi"},
		"v2 without a limit": {map[string]string{"memory.events": "oom_kill 0\n", "memory.max": "max\n"}, 0, true, ""},
		"v1 without a limit": {map[string]string{"memory/memory.limit_in_bytes": "9223372036854771712\n"}, 0, false, ""},
		"no cgroup":          {nil, 0, false, ""},
	} {
		files := fstest.MapFS{}
		for file, text := range tc.files {
			files[file] = &fstest.MapFile{Data: []byte(text)}
		}
		c := Cgroup{files}
		if kills, known := c.Kills(); kills != tc.kills || known != tc.known || c.Limit() != tc.limit {
			t.Errorf("%s: got %d kills (known: %t) and the limit %q", name, kills, known, c.Limit())
		}
	}
}
