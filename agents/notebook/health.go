package notebook

import (
	"context"
	"fmt"
	"os"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"muster.sh/muster/internal/notebook/notebookpod"
	"muster.sh/muster/internal/notebook/oom"
)

// health detects a full home volume, and out-of-memory kills that the server survives.
type health struct {
	home   string
	cgroup oom.Cgroup
	// announce shows a new problem to the user.
	announce func(text string)

	mu       sync.Mutex
	homeFull bool
	kills    int64
	killedAt time.Time
}

// watch checks for problems until ctx is done. It needs its own goroutine, because a network volume can block a check.
func (h *health) watch(ctx context.Context) {
	const interval = 2 * time.Second
	for {
		var home unix.Statfs_t
		h.check(time.Now(), unix.Statfs(h.home, &home) == nil && isFull(&home))
		select {
		case <-ctx.Done():
			return
		case <-time.After(interval):
		}
	}
}

// isFull reports whether a file system has no free inodes, or has less than 1% and less than 100 MiB of free space.
func isFull(fs *unix.Statfs_t) bool {
	const enough, percent = 100 << 20, 100
	return fs.Files > 0 && fs.Ffree == 0 || fs.Bavail < fs.Blocks/percent && fs.Bavail*uint64(fs.Bsize) < enough
}

// check records the current problems, and announces the new ones.
func (h *health) check(now time.Time, homeFull bool) {
	kills, _ := h.cgroup.Kills()
	h.mu.Lock()
	filled, killed := homeFull && !h.homeFull, kills > h.kills
	if h.homeFull = homeFull; killed {
		h.kills, h.killedAt = kills, now.UTC().Truncate(time.Second)
	}
	h.mu.Unlock()
	if filled {
		h.announce("The home volume is full. Delete files, or expand the volume.")
	}
	if !killed {
		return
	}
	if limit := h.cgroup.Limit(); limit != "" {
		h.announce("A process was killed for lack of memory. To raise the limit of " + limit + ", set spec.resources.limits.memory.")
	} else {
		h.announce("A process was killed because the node ran out of memory. To reserve more, set spec.resources.requests.memory.")
	}
}

// addTo adds the current problems to an activity report.
func (h *health) addTo(activity notebookpod.Activity) notebookpod.Activity {
	h.mu.Lock()
	defer h.mu.Unlock()
	activity.HomeFull, activity.OOMKilledAt = h.homeFull, h.killedAt
	return activity
}

// announce writes a message to the log and to all terminals.
func announce(text string) {
	fmt.Fprintln(os.Stderr, "muster-notebook:", text)
	broadcast(terminals, text)
}
