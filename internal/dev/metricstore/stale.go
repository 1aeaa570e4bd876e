package metricstore

import (
	"bytes"
	"context"
	"net/http"
	"regexp"
	"strings"
	"time"

	"github.com/klauspost/compress/snappy"
	"google.golang.org/protobuf/encoding/protowire"
)

// staleBits is the NaN value with which Prometheus marks the end of a series.
const staleBits = 0x7ff0000000000002

var labelPair = regexp.MustCompile(`(\w+)="([^"]*)"`)

// MarkStale ends a series, such as up{job="a"}, as a failed scrape does. It uses the remote write protocol, because the
// text formats cannot express a staleness marker. The marker is visible after the next call of Insert.
func (s *Server) MarkStale(ctx context.Context, series string, at time.Time) error {
	field := func(number protowire.Number, parts ...[]byte) []byte {
		return protowire.AppendBytes(protowire.AppendTag(nil, number, protowire.BytesType), bytes.Join(parts, nil))
	}
	name, pairs, _ := strings.Cut(series, "{")
	label := field(1, field(1, []byte("__name__")), field(2, []byte(name)))
	for _, pair := range labelPair.FindAllStringSubmatch(pairs, -1) {
		label = append(label, field(1, field(1, []byte(pair[1])), field(2, []byte(pair[2])))...)
	}
	sample := field(2,
		protowire.AppendFixed64(protowire.AppendTag(nil, 1, protowire.Fixed64Type), staleBits),
		protowire.AppendVarint(protowire.AppendTag(nil, 2, protowire.VarintType), uint64(at.UnixMilli())))
	return s.request(ctx, http.MethodPost, "/api/v1/write", bytes.NewReader(snappy.Encode(nil, field(1, label, sample))))
}
