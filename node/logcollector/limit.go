package logcollector

import (
	"log/slog"
	"time"

	"muster.sh/muster/internal/monitor"
)

const (
	// rowCost is about the size of a stored row without its text, so that empty lines are not free.
	rowCost = 16

	limitNotice = "[muster] Later lines are not stored until midnight UTC, because the namespace has reached its daily limit on this node. " +
		"Print less, or ask an administrator to raise logs.dailyLimit.\n"
	bufferNotice = "[muster] Lines are missing here, because the log store was unavailable for too long.\n"

	reasonLimit, reasonBuffer = "daily_limit", "full_buffer"
)

var droppedBytes = monitor.Counter("muster_logs_dropped_bytes_total", "Log data that a collector did not store.", "reason")

// allowance counts the bytes that one namespace has stored from this node on one day.
type allowance struct {
	namespace   string
	limit, used int64
	day         time.Time
}

// take reports whether a line may be stored. A nil allowance has no limit.
func (a *allowance) take(at time.Time, size int) bool {
	if a == nil {
		return true
	}
	if day := at.Truncate(24 * time.Hour); day.After(a.day) {
		a.day, a.used = day, 0
	}
	wasWithin := a.used <= a.limit
	if a.used += int64(size) + rowCost; a.used <= a.limit {
		return true
	} else if wasWithin {
		slog.Warn("a namespace has reached its daily limit", "namespace", a.namespace)
	}
	droppedBytes.WithLabelValues(reasonLimit).Add(float64(size))
	return false
}

func (c *collector) allowanceOf(namespace string) *allowance {
	if c.DailyLimit > 0 && c.allowances[namespace] == nil {
		c.allowances[namespace] = &allowance{namespace: namespace, limit: c.DailyLimit}
	}
	return c.allowances[namespace]
}

// appendRow appends the row of a line. Beyond the limit, a notice replaces the first line, and later lines only advance the position.
func (r *run) appendRow(rows []byte, l *record, text []byte) []byte {
	wasLimited := r.limited
	switch r.limited = !r.allowance.take(l.Time, len(text)); {
	case !r.limited:
		return r.Append(rows, l.Time, l.Output, text)
	case !wasLimited:
		return r.Append(rows, l.Time, l.Output, []byte(limitNotice))
	}
	return r.Append(rows, l.Time, l.Output, nil)[:len(rows)]
}
