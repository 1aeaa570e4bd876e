package window

import (
	"fmt"
	"testing"
	"time"

	"pgregory.net/rapid"
)

func TestWindowsOverlapIfTheyShareAnHour(t *testing.T) {
	const week, horizon = 7 * 24, 6 * 7 * 24
	sunday := time.Date(2030, 1, 6, 0, 0, 0, 0, time.UTC)
	at := func(hour int) time.Time { return sunday.Add(time.Duration(hour) * time.Hour) }
	draw := func(t *rapid.T) (*Window, func(hour int) bool) {
		start, length := rapid.IntRange(0, 3*week).Draw(t, "start"), rapid.IntRange(1, 23).Draw(t, "length")
		w, period := &Window{Start: at(start), End: at(start + length)}, rapid.SampledFrom([]int{24, week, horizon}).Draw(t, "period")
		w.Schedule = map[int]string{
			24: fmt.Sprintf("TZ=UTC 0 %d * * *", start%24), week: fmt.Sprintf("TZ=UTC 0 %d * * %d", start%24, start/24%7),
		}[period]
		return w, func(hour int) bool { return hour >= start && (hour-start)%period < length }
	}
	rapid.Check(t, func(t *rapid.T) {
		a, inA := draw(t)
		b, inB := draw(t)
		want := false
		for hour := range horizon {
			want = want || inA(hour) && inB(hour)
		}
		if c := new(Calendar); c.Overlap(a, b) != want || c.Overlap(b, a) != want {
			t.Fatalf("%+v and %+v: want %t", a, b, want)
		}
	})
}
