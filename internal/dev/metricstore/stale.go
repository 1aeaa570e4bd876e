package metricstore

import (
	"bytes"
	"context"
	"net/http"
	"time"

	"github.com/klauspost/compress/snappy"
	"google.golang.org/protobuf/encoding/protowire"
)

// staleBits is the NaN value with which Prometheus marks the end of a series.
const staleBits = 0x7ff0000000000002

// MarkStale ends a series without labels, as a failed scrape does. It uses the remote write protocol, because the text
// formats cannot express a staleness marker. The marker is visible after the next call of Insert.
func (s *Server) MarkStale(ctx context.Context, name string, at time.Time) error {
	field := func(number protowire.Number, parts ...[]byte) []byte {
		return protowire.AppendBytes(protowire.AppendTag(nil, number, protowire.BytesType), bytes.Join(parts, nil))
	}
	label := field(1, field(1, []byte("__name__")), field(2, []byte(name)))
	sample := field(2,
		protowire.AppendFixed64(protowire.AppendTag(nil, 1, protowire.Fixed64Type), staleBits),
		protowire.AppendVarint(protowire.AppendTag(nil, 2, protowire.VarintType), uint64(at.UnixMilli())))
	return s.request(ctx, http.MethodPost, "/api/v1/write", bytes.NewReader(snappy.Encode(nil, field(1, label, sample))))
}
