// Package timetable parses the cron expressions of schedules.
package timetable

import (
	"cmp"
	"regexp"
	"strings"
	"time"
	_ "time/tzdata" // an image may have no time zones

	"github.com/robfig/cron/v3"
	"k8s.io/apimachinery/pkg/util/validation/field"
)

// Times is the sequence of times at which a schedule runs. The sequence does not depend on the current time.
type Times interface {
	// Next returns the first time after t, or the zero time if there is none within five years.
	Next(t time.Time) time.Time
}

// weekdaySeven matches a time zone and five fields, the last of which has the day 7. Some cron programs accept 7 for
// Sunday, but Kubernetes does not.
var weekdaySeven = regexp.MustCompile(`^(\S+\s+){5}(\S*[,-])?7([-,/]\S*)?$`)

// Parse parses five cron fields, or a descriptor such as @daily or "@every 90m". An interval counts from the time
// since. A TZ= or CRON_TZ= prefix overrides the time zone, which defaults to the time zone of this process.
func Parse(expression, zone string, since time.Time) (Times, *field.Error) {
	zone = cmp.Or(zone, "Local")
	if _, err := time.LoadLocation(zone); err != nil {
		return nil, field.Invalid(field.NewPath("spec", "timeZone"), zone,
			"is not a known time zone; use UTC or a name such as Europe/Paris")
	}
	path, text := field.NewPath("spec", "schedule"), strings.TrimSpace(expression)
	if !HasZone(text) {
		text = "CRON_TZ=" + zone + " " + text
	}
	if !strings.Contains(text, " ") { // The cron library panics if the schedule consists of only a time zone.
		return nil, field.Invalid(path, expression, `names a time zone and no times; write some, as in "TZ=UTC 0 2 * * *"`)
	}
	parsed, err := cron.ParseStandard(text)
	if err != nil && weekdaySeven.MatchString(text) {
		return nil, field.Invalid(path, expression,
			"is not a schedule: the day of the week must be from 0 to 6; for Sunday, use 0 or SUN instead of 7, as in 5-6,0")
	}
	if err != nil {
		why, _, _ := strings.Cut(err.Error(), ": strconv.") // The rest repeats the value.
		why = strings.Replace(why, "failed to parse int from", "cannot read", 1)
		return nil, field.Invalid(path, expression,
			"is not a schedule: "+why+`; write minute, hour, day, month and weekday, as in "0 2 * * *"`)
	}
	if every, ok := parsed.(cron.ConstantDelaySchedule); ok {
		return interval{since: since, delay: every.Delay}, nil
	}
	return parsed, nil
}

// HasZone reports whether an expression begins with its own time zone.
func HasZone(expression string) bool {
	text := strings.TrimSpace(expression)
	return strings.HasPrefix(text, "TZ=") || strings.HasPrefix(text, "CRON_TZ=")
}

// interval is an "@every" schedule. Its times count from a fixed time, so they stay the same after a delayed run or a
// restart of the operator.
type interval struct {
	since time.Time
	delay time.Duration
}

// Next returns the first time after t. It never returns the time from which the interval counts.
func (i interval) Next(t time.Time) time.Time {
	if t.Before(i.since) {
		t = i.since
	}
	return i.since.Add((t.Sub(i.since)/i.delay + 1) * i.delay)
}
