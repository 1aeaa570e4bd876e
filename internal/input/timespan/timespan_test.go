package timespan

import (
	"strconv"
	"testing"
	"time"

	"pgregory.net/rapid"
)

func TestCommonDurationFormatsAreAccepted(t *testing.T) {
	for text, want := range map[string]time.Duration{
		"2h": 2 * time.Hour, "90m": 90 * time.Minute, "1d": 24 * time.Hour, "PT2H": 2 * time.Hour, "7200": 2 * time.Hour,
		"1h30m": 90 * time.Minute, "1.5h": 90 * time.Minute, "1 d 12 h": 36 * time.Hour, "2 Hours": 2 * time.Hour, " 45 min\n": 45 * time.Minute,
		"P1DT6H": 30 * time.Hour, "pt1h30m": 90 * time.Minute, "P2W": 14 * 24 * time.Hour, "1w": 7 * 24 * time.Hour, "500ms": 500 * time.Millisecond,
	} {
		if got, err := Parse(text); err != nil || got != want {
			t.Errorf("%q is read as %s (%v), not %s", text, got, err, want)
		}
	}
	for _, text := range []string{"", " ", "0", "0h", "-1h", "1y", "h", "2x", "P", "PT", "P1M", "P1Y", "2h30", "2:30:00", "99999999999999999999999", "1000000h", "NaNh"} {
		if got, err := Parse(text); err == nil {
			t.Errorf("%q is read as %s", text, got)
		}
	}
}

// The output of time.Duration.String parses to the same duration.
func TestGoDurationsAreRead(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		want := time.Duration(rapid.Int64Range(1, int64(maxDuration/time.Second)).Draw(t, "seconds")) * time.Second
		for _, text := range []string{want.String(), strconv.FormatInt(int64(want/time.Second), 10)} {
			if got, err := Parse(text); err != nil || got != want {
				t.Errorf("%q is read as %s (%v)", text, got, err)
			}
		}
	})
}

func TestParseDate(t *testing.T) {
	const padded = " 2030-01-31 "
	for text, want := range map[string]string{
		padded: "2030-01-31T00:00:00Z", "2030-01-31T12:00:00+02:00": "2030-01-31T10:00:00Z", "2030-01-31T12:00:00.5Z": "2030-01-31T12:00:00Z",
		"yesterday": "", "31.1.2030": "", "": "", "0000-01-01T00:00:00+01:00": "", "9999-12-31T23:00:00-02:00": "",
	} {
		got, isDay, err := ParseDate(text)
		if (err == nil) != (want != "") || err == nil && got.Format(time.RFC3339) != want || isDay != (text == padded) {
			t.Errorf("%q is %v, %v (%v)", text, got, isDay, err)
		}
	}
}

func TestNormalize(t *testing.T) {
	for text, want := range map[string]string{
		"1d": "24h", "1d 30m": "24h30m", "PT10S": "10s", "600": "10m", "0d": "0s", "90m": "90m", "0": "0", "soon": "soon", "": "",
	} {
		if got := Normalize(text); got != want {
			t.Errorf("%q: got %q, want %q", text, got, want)
		}
	}
}

// Go durations keep their meaning, and all other accepted forms can be stored as Go durations.
func FuzzParse(f *testing.F) {
	for _, seed := range []string{"1d", "P1DT6H", "1.5 hours", ".5h", "+1h", "10us", "-1s", "0", "1000000h", "P"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		var got time.Duration
		flagErr := NewFlag(&got, time.Hour).Set(text)
		want, err := time.ParseDuration(Normalize(text))
		if (err == nil) != (flagErr == nil) || err == nil && got != want {
			t.Fatalf("%q: the flag is %s (%v), and the stored value is %s (%v)", text, got, flagErr, want, err)
		}
		if span, parseErr := ParseOrZero(text); (parseErr == nil) != (err == nil && want >= 0) || parseErr == nil && span != min(want, Forever) {
			t.Errorf("%q: got %s (%v), want %s", text, span, parseErr, want)
		}
	})
}

func TestANewValueMustNotBeAmbiguous(t *testing.T) {
	for text, valid := range map[string]bool{"1M": false, "6 M": false, "soon": false, "1m": true, "PT1M": true, "1H30M": true} {
		if err := CheckNew(text); (err == nil) != valid {
			t.Errorf("%q: got the error %v", text, err)
		}
	}
}
