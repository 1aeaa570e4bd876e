package joblog

import (
	"context"
	"hash/maphash"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
)

// backdated finds the stored lines that look older than the node's file, but are in that file. These are klog lines
// whose text has an earlier time than the node recorded. See klogTime.
type backdated struct {
	*stream
	// unread lists the runs whose files will be read from the node, and boundary is the time at which these files begin.
	unread   []run
	boundary time.Time
	// counts holds the number of backdated lines in the files for each fingerprint. It is nil until it is needed.
	counts map[uint64]int
}

// take reports whether the node has a stored line. Each line of the node matches only one stored line.
func (b *backdated) take(ctx context.Context, l *Line) bool {
	if _, isKlog := klogTime(l); !isKlog {
		return false
	}
	if b.counts == nil {
		b.counts = map[uint64]int{}
		for i := range b.unread {
			b.scan(ctx, b.unread[i].previous)
		}
	}
	key := fingerprint(l.Text)
	if b.counts[key] == 0 {
		return false
	}
	b.counts[key]--
	return true
}

// scan counts the backdated lines of a file. It stops at an error or at the memory limit, which can cause a repeated line
// but no missing line.
func (b *backdated) scan(ctx context.Context, previous bool) {
	const entryBytes = 40
	ctx, cancel := context.WithTimeout(ctx, idleTimeout)
	defer cancel()
	log, err := b.open(ctx, &corev1.PodLogOptions{Container: b.container, Timestamps: true, Previous: previous})
	if err != nil {
		return
	}
	defer func() { _ = log.Close() }() // The log is only read.
	for in := newScanner(log); in.next(); {
		if at, isKlog := klogTime(&in.line); isKlog && in.starts && at.Before(b.boundary) {
			if len(b.counts)*entryBytes >= b.pageBytes || b.reserve(entryBytes) != nil {
				return
			}
			b.counts[fingerprint(in.line.Text)]++
		}
	}
}

var fingerprintSeed = maphash.MakeSeed()

// fingerprint identifies a klog line regardless of the padding, quotes and order of fields, which the store changes.
func fingerprint(text string) uint64 {
	words := strings.Fields(strings.ReplaceAll(text, `"`, ""))
	slices.Sort(words)
	return maphash.String(fingerprintSeed, strings.Join(words, " "))
}
