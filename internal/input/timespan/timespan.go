// Package timespan parses durations in common formats: 2h, 1d 12h, 90 minutes, PT2H, or a number of seconds such as
// 7200.
package timespan

import (
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"
)

const day = 24 * time.Hour

// units maps lower-case unit names to their durations.
var units = map[string]time.Duration{
	"ms": time.Millisecond,
	"s":  time.Second, "sec": time.Second, "secs": time.Second, "second": time.Second, "seconds": time.Second,
	"m": time.Minute, "min": time.Minute, "mins": time.Minute, "minute": time.Minute, "minutes": time.Minute,
	"h": time.Hour, "hr": time.Hour, "hrs": time.Hour, "hour": time.Hour, "hours": time.Hour,
	"d": day, "day": day, "days": day,
	"w": 7 * day, "week": 7 * day, "weeks": 7 * day,
}

var (
	part  = regexp.MustCompile(`^\s*([0-9]+(?:\.[0-9]+)?)\s*([a-z]+)\s*`)
	plain = regexp.MustCompile(`^[0-9]+$`)
	// iso matches an ISO 8601 duration without months and years, which have no fixed length.
	iso = regexp.MustCompile(`^p(?:[0-9.]+w)?(?:[0-9.]+d)?(?:t(?:[0-9.]+h)?(?:[0-9.]+m)?(?:[0-9.]+s)?)?$`)
)

// maxDuration is far longer than any job runs, and far below the value at which arithmetic overflows.
const maxDuration = 10 * 365 * day

// Forever replaces all longer durations, such as the largest [time.Duration], so that adding to them cannot overflow.
const Forever = 100 * 365 * day

// Hint is the advice in errors about durations.
const Hint = "use a value such as 90s, 30m, 2h or 1d"

// Parse parses a duration that is positive and at most ten years.
func Parse(text string) (time.Duration, error) {
	span, err := ParseOrZero(text)
	switch {
	case err != nil:
		return 0, err
	case span == 0:
		return 0, fmt.Errorf("invalid duration %.40q: must be greater than zero", text)
	case span > maxDuration:
		return 0, errTooLong(text)
	}
	return span, nil
}

// capitalM matches a value such as 1M, which can mean a minute or a month.
var capitalM = regexp.MustCompile(`^\s*[0-9.]+\s*M\s*$`)

// CheckNew returns an error if a duration that a user has just entered is invalid or ambiguous, such as 1M (a minute or
// a month). In contrast, [Parse] reads 1M as one minute, because stored objects can have that value.
func CheckNew(text string) error {
	if capitalM.MatchString(text) {
		return fmt.Errorf("ambiguous duration %.40q: use m for minutes, or a value such as 30d for a month", text)
	}
	_, err := Parse(text)
	return err
}

// CheckUnit returns an error for a number without a unit, except for zero. [Parse] reads it as seconds, but Slurm as minutes.
func CheckUnit(text string) error {
	if text = strings.TrimSpace(text); plain.MatchString(text) && strings.Trim(text, "0") != "" {
		return fmt.Errorf("the duration %.40q has no unit: %s", text, Hint)
	}
	return nil
}

// ParseOrZero is like [Parse], but also accepts zero and every other non-negative result of [time.ParseDuration], up to
// [Forever]. Use ParseOrZero for settings in which zero turns a timeout off.
func ParseOrZero(text string) (time.Duration, error) {
	rest := strings.ToLower(strings.TrimSpace(text))
	if span, err := time.ParseDuration(rest); err == nil && span >= 0 {
		return min(span, Forever), nil
	}
	if plain.MatchString(rest) {
		rest += "s"
	}
	if iso.MatchString(rest) {
		rest = strings.Replace(rest[1:], "t", "", 1)
	}
	sum := 0.0
	for more := true; more; more = rest != "" {
		found := part.FindStringSubmatch(rest)
		if found == nil || units[found[2]] == 0 {
			return 0, fmt.Errorf("invalid duration %.40q: %s", text, Hint)
		}
		number, _ := strconv.ParseFloat(found[1], 64) // An overflow yields infinity, which is too long.
		sum += number * float64(units[found[2]])
		rest = rest[len(found[0]):]
	}
	if sum > float64(maxDuration) {
		return 0, errTooLong(text)
	}
	return time.Duration(math.Round(sum)), nil
}

func errTooLong(text string) error {
	return fmt.Errorf("invalid duration %.40q: must be at most ten years", text)
}

// Format is like [time.Duration.String], but omits trailing zero units: 24h instead of 24h0m0s.
func Format(span time.Duration) string {
	text := span.String()
	if strings.HasSuffix(text, "m0s") {
		text = strings.TrimSuffix(text, "0s")
	}
	if strings.HasSuffix(text, "h0m") {
		text = strings.TrimSuffix(text, "0m")
	}
	return text
}

// Normalize returns a duration in a form that [time.ParseDuration] accepts, such as 24h for 1d. Store this form, so
// that older releases can read it. Text that already has this form, or is invalid, is returned unchanged.
func Normalize(text string) string {
	if _, err := time.ParseDuration(text); err == nil {
		return text
	}
	if span, err := ParseOrZero(text); err == nil {
		return Format(span)
	}
	return text
}

// Seconds converts a duration for a Kubernetes deadline field. It rounds up to whole seconds, and returns at least 1.
func Seconds(span time.Duration) int64 {
	return max(1, int64(math.Ceil(span.Seconds())))
}
