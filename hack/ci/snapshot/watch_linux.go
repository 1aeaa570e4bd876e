package snapshot

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path"
	"slices"

	"golang.org/x/sys/unix"
)

// watch records which files are opened or executed in the directories under root. The first directory is root itself.
// stop returns nil if the kernel dropped events.
func watch(root string, dirs []string) (stop func() []Input, err error) {
	fd, err := unix.InotifyInit1(unix.IN_CLOEXEC)
	if err != nil {
		return nil, fmt.Errorf("watch files (raise fs.inotify.max_user_instances): %w", err)
	}
	events := os.NewFile(uintptr(fd), "inotify")
	watched, rootID := map[int]string{}, 0
	for i, dir := range dirs {
		id, err := unix.InotifyAddWatch(fd, path.Join(root, dir), unix.IN_OPEN|unix.IN_MOVED_FROM)
		if err != nil {
			return nil, errors.Join(fmt.Errorf("watch files (raise fs.inotify.max_user_watches): %w", err), events.Close())
		}
		if watched[id] = dir; i == 0 {
			rootID = id
		}
	}
	inputs := make(chan []Input, 1)
	go func() { inputs <- collect(bufio.NewReaderSize(events, 1<<16), watched, rootID) }()
	return func() []Input {
		defer events.Close()
		// This queues IN_IGNORED behind all earlier events. It fails only if the kernel has already queued that event.
		_, _ = unix.InotifyRmWatch(fd, uint32(rootID))
		return <-inputs
	}, nil
}

// collect reads events until the watch of the root is removed.
func collect(events io.Reader, watched map[int]string, rootID int) []Input {
	inputs := map[Input]bool{links: true}
	for {
		var event unix.InotifyEvent
		if binary.Read(events, binary.NativeEndian, &event) != nil || event.Mask&unix.IN_Q_OVERFLOW != 0 {
			return nil
		}
		name := make([]byte, event.Len)
		if _, err := io.ReadFull(events, name); err != nil {
			return nil
		}
		switch dir := watched[int(event.Wd)]; {
		case event.Mask&unix.IN_IGNORED != 0 && int(event.Wd) == rootID:
			return slices.Sorted(maps.Keys(inputs))
		case event.Len == 0:
			inputs[Listing(dir)], inputs[goFiles(dir)] = true, true
		case event.Mask&unix.IN_ISDIR == 0:
			// The kernel does not report the search for a missing file. Programs mostly search next to the files that they read.
			inputs[Listing(dir)], inputs[Input(path.Join(dir, unix.ByteSliceToString(name)))] = true, true
		}
	}
}
