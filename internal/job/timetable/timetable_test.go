package timetable

import (
	"strings"
	"testing"
	"time"
)

func TestTheErrorForWeekdaySevenNamesSunday(t *testing.T) {
	for expression, want := range map[string]bool{
		"0 2 * * 7": true, "0 2 * * 5-7": true, "TZ=UTC 0 2 * * 7,1": true,
		"0 2 * * 17": false, "0 2 * 7": false, "0 25 * * */7": false,
	} {
		if _, err := Parse(expression, "UTC", time.Time{}); err == nil || strings.Contains(err.Detail, "use 0 or SUN") != want {
			t.Errorf("%q: got the error %v", expression, err)
		}
	}
}
