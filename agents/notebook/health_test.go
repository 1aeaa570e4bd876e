package notebook

import (
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"golang.org/x/sys/unix"

	"muster.sh/muster/internal/notebook/notebookpod"
	"muster.sh/muster/internal/notebook/oom"
)

func TestAVolumeIsFullWithoutSpaceOrInodes(t *testing.T) {
	for name, tc := range map[string]struct {
		fs   unix.Statfs_t
		full bool
	}{
		"a small, empty volume":        {unix.Statfs_t{Bsize: 4096, Blocks: 1000, Bavail: 1000}, false},
		"a few free blocks":            {unix.Statfs_t{Bsize: 4096, Blocks: 1000, Bavail: 3}, true},
		"4 GiB of a large share":       {unix.Statfs_t{Bsize: 4096, Blocks: 1 << 30, Bavail: 1 << 20}, false},
		"no free inodes":               {unix.Statfs_t{Bsize: 4096, Blocks: 1000, Bavail: 900, Files: 10}, true},
		"a file system without a size": {unix.Statfs_t{}, false},
	} {
		if isFull(&tc.fs) != tc.full {
			t.Errorf("%s: want full=%t", name, tc.full)
		}
	}
}

func TestEachProblemIsAnnouncedOnce(t *testing.T) {
	files := fstest.MapFS{"memory.events": {Data: []byte("oom_kill 1\n")}, "memory.max": {Data: []byte("1073741824\n")}}
	var texts []string
	h := &health{cgroup: oom.Cgroup{Files: files}, announce: func(text string) { texts = append(texts, text) }}
	first := time.Date(2030, 1, 1, 12, 0, 0, 0, time.UTC)
	h.check(first, true)
	h.check(first.Add(time.Minute), true)
	if len(texts) != 2 || !strings.Contains(texts[0], "is full") || !strings.Contains(texts[1], "limit of 1Gi") {
		t.Errorf("got the announcements %q", texts)
	}
	if got := h.addTo(notebookpod.Activity{}); !got.HomeFull || !got.OOMKilledAt.Equal(first) {
		t.Errorf("got the report %+v", got)
	}
}
