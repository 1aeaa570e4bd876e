// Package gpuhours defines the ConfigMap in which muster-api reports the GPU hours of the queues to the scheduler. Budgets
// and usage reports therefore have the same figures.
package gpuhours

import (
	"encoding/json"
	"fmt"
	"time"
)

const (
	// ConfigMap is in the scheduler's namespace, and the chart creates it.
	ConfigMap = "muster-gpu-hours"
	// Key has a Month as JSON.
	Key = "hours.json"
)

// Month holds the GPU hours of each queue, without its descendants, since the start of a month.
type Month struct {
	Since   time.Time          `json:"since"`
	ByQueue map[string]float64 `json:"byQueue"`
}

// Start returns the start of the month of a time, in UTC.
func Start(now time.Time) time.Time {
	year, month, _ := now.UTC().Date()
	return time.Date(year, month, 1, 0, 0, 0, 0, time.UTC)
}

// Read returns the hours of the current month from the data of the ConfigMap. The hours of another month do not count.
func Read(data map[string]string, now time.Time) (map[string]float64, error) {
	var m Month
	if text := data[Key]; text != "" {
		if err := json.Unmarshal([]byte(text), &m); err != nil {
			return nil, fmt.Errorf("read %s of ConfigMap %s: %w", Key, ConfigMap, err)
		}
	}
	if !m.Since.Equal(Start(now)) {
		clear(m.ByQueue)
	}
	return m.ByQueue, nil
}
