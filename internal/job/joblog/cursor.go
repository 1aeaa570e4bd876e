package joblog

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"maps"
	"math"
	"slices"
	"time"
)

// MaxCursorLength is the maximum length of a cursor. Proxies commonly limit a request line to 8 KiB.
const MaxCursorLength = 6000

// position is the point up to which a stream has been read.
//
// A container's stdout and stderr are timestamped separately, so the times in a log file are not strictly ascending. A
// position therefore names an anchor, which is the first line with the highest time so far, and counts lines from it.
type position struct {
	// time is the anchor's time in Unix nanoseconds, or zero before the first line.
	time int64
	// count is the number of lines that have been read from the anchor on, including the anchor.
	count int64
	// skew is the highest stored time of the lines that have been read, minus time. See storedTime.
	skew int64
	// run is the container's restart count, and ended reports whether that run has been read to its end.
	run   int64
	ended bool
}

func (p position) at() time.Time {
	if p.time == 0 {
		return time.Time{}
	}
	return time.Unix(0, p.time).UTC()
}

// advance moves the position past a line that has the given times on the node and in the store.
func (p *position) advance(at, stored time.Time) {
	highest := stored.UnixNano()
	if p.count > 0 {
		highest = max(highest, p.time+p.skew)
	}
	if at.UnixNano() > p.time {
		p.time, p.count = at.UnixNano(), 0
	}
	p.count++
	p.skew, p.ended = highest-p.time, false
}

// key identifies a stream in a cursor.
type key [6]byte

func keyOf(pod, container string) key {
	sum := sha256.Sum256([]byte(pod + "/" + container))
	return key(sum[:])
}

// cursor is the state from which a log can be continued. It only selects lines among the lines that the caller may
// read, so it needs no signature.
type cursor struct {
	// workload identifies the workload, so that the cursor of another workload is rejected.
	workload key
	// since is the time at which the streams without a position begin, in Unix nanoseconds.
	since     int64
	positions map[key]position
}

const cursorVersion = 1

// encode returns the cursor as text, or an empty string if the text would be too long.
func (c *cursor) encode() string {
	if len(c.positions) > MaxCursorLength/len(key{}) {
		return ""
	}
	data := binary.AppendVarint(append([]byte{cursorVersion}, c.workload[:]...), c.since)
	for _, k := range slices.SortedFunc(maps.Keys(c.positions), func(a, b key) int { return slices.Compare(a[:], b[:]) }) {
		p := c.positions[k]
		state := 2 * p.run
		if p.ended {
			state++
		}
		data = append(data, k[:]...)
		for _, n := range []int64{p.time, p.count, p.skew, state} {
			data = binary.AppendVarint(data, n)
		}
	}
	if base64.RawURLEncoding.EncodedLen(len(data)) > MaxCursorLength {
		return ""
	}
	return base64.RawURLEncoding.EncodeToString(data)
}

// decodeCursor parses a cursor from a client, and reports whether the cursor is valid.
func decodeCursor(text string) (*cursor, bool) {
	if len(text) > MaxCursorLength {
		return nil, false
	}
	data, err := base64.RawURLEncoding.DecodeString(text)
	if err != nil || len(data) == 0 || data[0] != cursorVersion {
		return nil, false
	}
	data = data[1:]
	valid := true
	readKey := func() (k key) {
		n := copy(k[:], data)
		data, valid = data[n:], valid && n == len(k)
		return k
	}
	read := func(lowest, highest int64) int64 {
		value, n := binary.Varint(data)
		data, valid = data[max(n, 0):], valid && n > 0 && lowest <= value && value <= highest
		return value
	}
	const latest = math.MaxInt64 / 2 // Sums of times cannot overflow.
	c := &cursor{workload: readKey(), since: read(0, latest), positions: map[key]position{}}
	for valid && len(data) > 0 {
		k := readKey()
		p := position{time: read(0, latest), count: read(0, math.MaxInt32), skew: read(-latest, latest)}
		state := read(0, math.MaxInt32)
		p.run, p.ended = state/2, state%2 == 1
		c.positions[k] = p
	}
	return c, valid
}
