package joblog

import (
	"cmp"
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
	// run is the container's restart count, and ended reports whether that run has been read to its end.
	run   int64
	ended bool
	// final reports whether no run follows. omitted reports whether the client's cursor had only that information.
	// Neither field is encoded.
	final, omitted bool
}

func (p position) at() time.Time {
	if p.time == 0 {
		return time.Time{}
	}
	return time.Unix(0, p.time).UTC()
}

// advance moves the position past a line from a node.
func (p *position) advance(at time.Time) {
	if at.UnixNano() > p.time {
		p.time, p.count = at.UnixNano(), 0
	}
	p.count, p.ended = p.count+1, false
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
	// covered is a number of oldest streams among which a stream without a position has been read completely. coveredSum
	// identifies these streams. See Reader.encodeCursor.
	covered    int64
	coveredSum key
}

// cursorVersion is the first byte of a cursor. Version 1 had no covered streams, and one more number in each position.
const cursorVersion = 2

// encode returns the cursor as text, or an empty string if the text would be too long or a position is unknown.
func (c *cursor) encode() string {
	if len(c.positions) > MaxCursorLength/len(key{}) {
		return ""
	}
	data := binary.AppendVarint(append([]byte{cursorVersion}, c.workload[:]...), c.since)
	data = append(binary.AppendVarint(data, c.covered), c.coveredSum[:]...)
	for _, k := range slices.SortedFunc(maps.Keys(c.positions), func(a, b key) int { return slices.Compare(a[:], b[:]) }) {
		p := c.positions[k]
		if p.omitted {
			return ""
		}
		state := 2 * p.run
		if p.ended {
			state++
		}
		data = append(data, k[:]...)
		for _, n := range []int64{p.time, p.count, state} {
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
	if err != nil || len(data) == 0 || data[0] != cursorVersion && data[0] != 1 {
		return nil, false
	}
	version, data := data[0], data[1:]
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
	if version > 1 {
		c.covered, c.coveredSum = read(0, maxStreams), readKey()
	}
	for valid && len(data) > 0 {
		k := readKey()
		p := position{time: read(0, latest), count: read(0, math.MaxInt32)}
		if version == 1 {
			read(-latest, latest)
		}
		state := read(0, math.MaxInt32)
		p.run, p.ended = state/2, state%2 == 1
		c.positions[k] = p
	}
	return c, valid
}

// encodeCursor returns the cursor of the log. If the positions of all streams do not fit, the cursor omits the finished
// streams among the oldest streams, up to the first stream that has not been read.
func (r *Reader) encodeCursor() string {
	if text := r.cursor.encode(); text != "" {
		return text
	}
	short, streams := *r.cursor, r.oldestFirst()
	short.positions = maps.Clone(short.positions)
	for _, s := range streams {
		p, found := short.positions[s.key]
		if !found {
			break
		}
		if short.covered++; p.final {
			delete(short.positions, s.key)
		}
	}
	short.coveredSum = sumOf(streams[:short.covered])
	return short.encode()
}

// skipCovered marks the streams that the cursor omits as finished.
func (r *Reader) skipCovered() error {
	c := r.cursor
	if c.covered == 0 {
		return nil
	}
	streams := r.oldestFirst()
	if streams = streams[:min(int(c.covered), len(streams))]; sumOf(streams) != c.coveredSum {
		return &Message{Code: PodDeleted, Text: "the log cannot be continued, because it has many pods and some of them are gone",
			Fix: "read the log again without the cursor"}
	}
	for _, s := range streams {
		if !s.begun {
			s.passed, c.positions[s.key] = true, position{ended: true, final: true, omitted: true}
		}
	}
	c.covered, c.coveredSum = 0, key{}
	return nil
}

func (r *Reader) oldestFirst() []*stream {
	return slices.SortedFunc(slices.Values(r.streams), func(a, b *stream) int {
		return cmp.Or(a.created.Compare(b.created), slices.Compare(a.key[:], b.key[:]))
	})
}

func sumOf(streams []*stream) key {
	sum := sha256.New()
	for _, s := range streams {
		sum.Write(s.key[:])
	}
	return key(sum.Sum(nil))
}
