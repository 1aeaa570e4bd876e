package workloadmetrics

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"muster.sh/muster/internal/input/quantity"
	"muster.sh/muster/internal/input/timespan"
)

// Unit is the unit of a metric.
type Unit string

// The units.
const (
	Cores          Unit = "cores"
	Bytes          Unit = "bytes"
	BytesPerSecond Unit = "bytesPerSecond"
	Percent        Unit = "percent"
	Seconds        Unit = "seconds"
	PerSecond      Unit = "perSecond"
	Count          Unit = "count"
)

// Format returns a value with the unit, for people.
func (u Unit) Format(value float64) string {
	switch u {
	case Cores:
		if round(value) == "1" {
			return "1 CPU"
		}
		return round(value) + " CPUs"
	case Bytes:
		return formatBytes(value)
	case BytesPerSecond:
		return formatBytes(value) + "/s"
	case Percent:
		return round(value) + "%"
	case Seconds:
		if value >= 60 {
			return timespan.Format(time.Duration(value) * time.Second)
		} else if value < 1 {
			return round(value*1000) + "ms"
		}
		return round(value) + "s"
	case PerSecond:
		return round(value) + "/s"
	case Count:
		return round(value)
	}
	return ""
}

func formatBytes(value float64) string {
	units := []string{"B", "KiB", "MiB", "GiB", "TiB", "PiB"}
	for len(units) > 1 && value >= 1024 {
		value, units = value/1024, units[1:]
	}
	return round(value) + " " + units[0]
}

// round formats a value with about three significant digits, and at most three decimals.
func round(value float64) string {
	scale := 1000.0
	for limit := 1.0; scale > 1 && math.Abs(value) >= limit; limit *= 10 {
		scale /= 10
	}
	return strconv.FormatFloat(math.Round(value*scale)/scale, 'f', -1, 64)
}

// example returns a valid threshold in the unit.
func (u Unit) example() string {
	return map[Unit]string{
		Cores: "500m or 2", Bytes: "2Gi", BytesPerSecond: "10Mi", Percent: "80%", Seconds: "300ms", PerSecond: "100", Count: "3",
	}[u]
}

// parse returns the value of a threshold in the unit.
func (u Unit) parse(text string) (float64, error) {
	switch u {
	case Cores:
		q, err := quantity.Parse(text)
		if err == nil && q.Sign() >= 0 && !strings.HasSuffix(text, "i") {
			return q.AsApproximateFloat64(), nil
		}
	case Bytes, BytesPerSecond:
		if size, ok := quantity.KubernetesSize(strings.TrimSuffix(text, "/s")); ok {
			text = size
		}
		q, err := quantity.Parse(strings.TrimSuffix(text, "/s"))
		// A small size without a unit is probably meant as a percentage.
		if value := q.AsApproximateFloat64(); err == nil && (value == 0 || value > 100 || value > 0 && u == BytesPerSecond) {
			return value, nil
		}
	case Seconds:
		if span, err := time.ParseDuration(text); err == nil && span >= 0 {
			return span.Seconds(), nil
		}
	case Percent:
		return parseNumber(strings.TrimSuffix(text, "%"))
	case PerSecond:
		return parseNumber(strings.TrimSuffix(text, "/s"))
	case Count:
		return parseNumber(text)
	}
	return 0, fmt.Errorf("invalid value for the unit %s", u)
}

func parseNumber(text string) (float64, error) {
	value, err := strconv.ParseFloat(strings.TrimSpace(text), 64)
	if err != nil || value < 0 || math.IsInf(value, 0) || math.IsNaN(value) {
		return 0, errors.New("not a number of at least zero")
	}
	return value, nil
}
