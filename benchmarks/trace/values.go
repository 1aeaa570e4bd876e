package trace

import (
	"cmp"
	"errors"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"muster.sh/muster/internal/input/quantity"
	"muster.sh/muster/internal/input/timespan"
)

// errInvalid is the error of every value that cannot be parsed. The caller names the column and the value.
var errInvalid = errors.New("invalid value")

// isAbsent reports whether a cell stands for no value.
func isAbsent(text string) bool {
	absent := []string{"", "-", "none", "unknown", "null", "nan", "nat", "n/a", "na", "unlimited", "partition_limit", "partition+", "invalid"}
	return slices.Contains(absent, strings.ToLower(text))
}

var (
	plainNumber   = regexp.MustCompile(`^\d+(\.\d+)?([eE]\+?\d\d?)?$`)
	groupedNumber = regexp.MustCompile(`^[1-9]\d{0,2}(,\d{3})+(\.\d+)?$`)
	// dottedNumber is 1234 or 1.234, depending on the locale.
	dottedNumber = regexp.MustCompile(`^[1-9]\d{0,2}\.\d{3}$`)
	digitSpaces  = strings.NewReplacer(" ", "", "\u00a0", "", "\u202f", "", "'", "")
)

// parseNumber parses a number that is not negative, and at most limit.
func (h *header) parseNumber(text string, limit float64) (float64, error) {
	switch text = digitSpaces.Replace(text); {
	case h.hasDecimalComma && dottedNumber.MatchString(text):
		return 0, errInvalid
	case h.hasDecimalComma && strings.Contains(text, ","):
		text = strings.Replace(strings.ReplaceAll(text, ".", ""), ",", ".", 1)
	case groupedNumber.MatchString(text):
		text = strings.ReplaceAll(text, ",", "")
	}
	n, err := strconv.ParseFloat(text, 64)
	if err != nil || !plainNumber.MatchString(text) || n > limit {
		return 0, errInvalid
	}
	return n, nil
}

// maxCount limits the GPUs, CPUs and pods of a job.
const maxCount = 1 << 22

// parseCount parses a number of GPUs, CPUs or pods. Slurm writes 2048 as 2K, and Kubernetes 0.5 as 500m.
func (h *header) parseCount(text string) (float64, error) {
	for suffix, unit := range map[string]float64{"K": 1024, "k": 1000, "m": .001} {
		if digits, has := strings.CutSuffix(text, suffix); has {
			n, err := h.parseNumber(digits, maxCount/unit)
			return n * unit, err
		}
	}
	return h.parseNumber(text, maxCount)
}

// parseMemory parses a size with a unit, in which G means Gi, or a number of bytes.
func parseMemory(text string) (float64, error) {
	if text == "0" {
		return 0, nil
	}
	const limit = 1 << 56
	size, err := quantity.ParseBinarySize(strings.Replace(text, ",", ".", 1))
	if err != nil || size.AsApproximateFloat64() > limit {
		return 0, errInvalid
	}
	return size.AsApproximateFloat64(), nil
}

// parseTRES parses Slurm's list of trackable resources. It can count GPUs by type, in total, or in both ways.
func parseTRES(text string) (map[column]float64, error) {
	amounts, byType := map[column]float64{}, 0.0
	for item := range strings.SplitSeq(text, ",") {
		name, amount, hasAmount := strings.Cut(strings.TrimSpace(item), "=")
		n, err := new(header).parseCount(amount)
		switch {
		case !hasAmount:
		case name == "cpu":
			amounts[cpus] = n
		case name == "node":
			amounts[pods] = n
		case name == "gres/gpu":
			amounts[gpus] = n
		case strings.HasPrefix(name, "gres/gpu:"):
			byType += n
		case name == "mem":
			amounts[memory], err = parseMemory(amount)
		default:
			continue
		}
		if err != nil {
			return nil, err
		}
	}
	amounts[gpus] = cmp.Or(amounts[gpus], min(byType, maxCount))
	return amounts, nil
}

// maxSpan limits runtimes, and the period of a history.
const maxSpan = 10 * 365 * 24 * time.Hour

// clockSpan matches Slurm's [DD-][HH:]MM:SS, and the "1 days 02:03:04" of Python.
var clockSpan = regexp.MustCompile(`^(?:(\d{1,4})(?:-| days?,? ))?(?:(\d{1,5}):)?(\d\d?):(\d\d(?:\.\d+)?)$`)

// parseSpan parses a duration. A plain number counts seconds.
func (h *header) parseSpan(text string) (time.Duration, error) {
	if n, err := h.parseNumber(text, maxSpan.Seconds()); err == nil {
		return time.Duration(n * float64(time.Second)), nil
	}
	var span time.Duration
	parts := clockSpan.FindStringSubmatch(text)
	for i, unit := range []time.Duration{24 * time.Hour, time.Hour, time.Minute, time.Second}[:max(len(parts)-1, 0)] {
		n, _ := strconv.ParseFloat(parts[i+1], 64) // An omitted part is 0.
		span += time.Duration(n * float64(unit))
	}
	if parts == nil {
		var err error
		if span, err = timespan.ParseOrZero(text); err != nil {
			return 0, errInvalid
		}
	}
	if span > maxSpan {
		return 0, errInvalid
	}
	return span, nil
}

// numericDate matches a date whose order of day and month depends on the locale, and the rest of the text.
var numericDate = regexp.MustCompile(`^(\d\d?)([-/.])(\d\d?)[-/.](\d{4}|\d\d)\b,?(.*)$`)

var timeLayouts = func() (all []string) {
	dates := []string{"2006-1-2", "2006/1/2", "2006.1.2", "2 Jan 2006", "2-Jan-2006", "2-Jan-06", "Jan 2, 2006", "January 2, 2006"}
	for _, date := range dates {
		for _, clock := range []string{"T15:04:05", " 15:04:05", "T15:04", " 15:04", " 3:04:05 PM", " 3:04 PM"} {
			for _, zone := range []string{"", "Z07:00", "Z0700", "Z07", " Z07:00", " Z0700", " MST", " -0700 MST"} {
				all = append(all, date+clock+zone)
			}
		}
		all = append(all, date)
	}
	return append(all, time.ANSIC, time.UnixDate, time.RFC1123, time.RFC1123Z, "20060102150405", "20060102T150405", "20060102T150405Z07")
}()

// clock parses the times of one file.
type clock struct {
	zone     *time.Location
	dayFirst bool
	// layout is the last layout that matched.
	layout string
}

// parse parses a date with a time, or a number of seconds since any origin. The size of a Unix time can also give it a smaller unit.
func (c *clock) parse(h *header, text string) (time.Time, error) {
	if n, err := h.parseNumber(text, 1e19); err == nil && (n <= 1e13 || n >= 1e15) { // 20300131120000 is a date.
		switch {
		case n < 1e11:
			n *= 1000
		case n >= 1e17:
			n /= 1e6
		case n >= 1e15:
			n /= 1000
		}
		return time.UnixMilli(int64(math.Round(n))), nil
	}
	if parts := numericDate.FindStringSubmatch(text); parts != nil {
		month, day, year := parts[1], parts[3], parts[4]
		if c.dayFirst || parts[2] == "." {
			month, day = day, month
		}
		text = "20"[:4-len(year)] + year + "-" + month + "-" + day + parts[5]
	}
	text = strings.ToUpper(strings.Join(strings.Fields(strings.Replace(text, " @ ", " ", 1)), " ")) // Kibana writes the @.
	for i := -1; i < len(timeLayouts); i++ {
		layout := c.layout
		if i >= 0 {
			layout = timeLayouts[i]
		}
		hasOffset := strings.Contains(layout, "07")
		if t, err := time.ParseInLocation(layout, text, c.zone); err == nil && (hasOffset || !c.hasUnknownZone(t)) {
			c.layout = layout
			hasZone := hasOffset || strings.Contains(layout, "MST")
			if earlier := t.Add(-time.Hour); !hasZone && earlier.Hour() == t.Hour() { // See notBefore.
				t = earlier
			}
			return t, nil
		}
	}
	return time.Time{}, errInvalid
}

// hasUnknownZone reports whether a time names a zone that is neither universal nor the clock's. Package time takes it for UTC.
func (c *clock) hasUnknownZone(t time.Time) bool {
	name, _ := t.Zone()
	return t.Location() != c.zone && !slices.Contains([]string{"", "UTC", "GMT"}, name)
}

// notBefore chooses the second occurrence of a local time in the hour that the end of daylight saving time repeats, if the first is
// before an earlier event.
func notBefore(t, earlier time.Time) time.Time {
	if later := t.Add(time.Hour); t.Before(earlier) && later.Hour() == t.Hour() {
		return later
	}
	return t
}
