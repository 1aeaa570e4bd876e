package usage

import (
	"fmt"
	"net/http"
	"strings"
	"time"

	"muster.sh/muster/internal/input/timespan"
	"muster.sh/muster/notebooks-api/history"
	"muster.sh/muster/notebooks-api/problem"
)

// maxPeriods is the maximum number of periods in a report.
const maxPeriods = 400

// parseTime parses a date or a timestamp in the query parameter name.
func parseTime(name, text string) (t time.Time, isDay bool, err error) {
	if t, isDay, err = timespan.ParseDate(text); err != nil {
		err = problem.New(http.StatusBadRequest, fmt.Sprintf("%s: invalid date %.40q", name, text),
			"Use a date such as 2030-01-31, or a timestamp such as 2030-01-31T12:00:00Z. "+
				"The parameter since can also be a duration such as 7d.")
	}
	return t, isDay, err
}

// span returns the period between two inclusive dates or two timestamps. It defaults to the time from the first day of
// this month until now.
func span(since, until string, now time.Time) (history.Period, error) {
	now = now.UTC()
	p := history.Period{Since: time.Date(now.Year(), now.Month(), 1, 0, 0, 0, 0, time.UTC), Until: now}
	if until != "" {
		t, isDay, err := parseTime("until", until)
		if err != nil {
			return p, err
		}
		if isDay {
			t = t.AddDate(0, 0, 1)
		}
		if t.Before(now) {
			p.Until = t
		}
	}
	// A number without a unit is more likely a year or a day, such as 20300131, than seconds.
	if ago, err := timespan.Parse(since); err == nil && strings.Trim(since, "0123456789 ") != "" {
		p.Since = now.Add(-ago)
	} else if since != "" {
		t, _, err := parseTime("since", since)
		if err != nil {
			return p, err
		}
		p.Since = t
	}
	if !p.Since.Before(p.Until) {
		return p, problem.New(http.StatusBadRequest,
			fmt.Sprintf("the period from %s to %s is empty", p.Since.Format(time.RFC3339), p.Until.Format(time.RFC3339)),
			"Set since to a time before until, and not in the future.")
	}
	return p, nil
}

// divide splits a period into days or months. Without a unit, it returns the whole period.
func divide(p history.Period, unit string) ([]history.Period, error) {
	next := func(time.Time) time.Time { return p.Until }
	switch unit {
	case "day":
		next = func(t time.Time) time.Time { return time.Date(t.Year(), t.Month(), t.Day()+1, 0, 0, 0, 0, time.UTC) }
	case "month":
		next = func(t time.Time) time.Time { return time.Date(t.Year(), t.Month()+1, 1, 0, 0, 0, 0, time.UTC) }
	}
	var all []history.Period
	for at := p.Since; at.Before(p.Until); {
		end := next(at)
		if end.After(p.Until) {
			end = p.Until
		}
		if all = append(all, history.Period{Since: at, Until: end}); len(all) > maxPeriods {
			return nil, problem.New(http.StatusBadRequest, fmt.Sprintf("the period contains more than %d %ss", maxPeriods, unit),
				"Choose a shorter period, or per=month.")
		}
		at = end
	}
	return all, nil
}
