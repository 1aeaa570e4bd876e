package details

import (
	"testing"
	"time"
)

func TestALongTimelineKeepsItsWarnings(t *testing.T) {
	events := make([]TimelineEntry, maxEvents+10)
	for i := range events {
		events[i] = TimelineEntry{Time: time.Unix(int64(i), 0), Object: "Pod/a", Warning: i == 0}
	}
	var timeline WorkloadTimeline
	timeline.merge(nil, events)
	if n := len(timeline.Items); n != maxEvents || timeline.Omitted != 10 || !timeline.Items[n-1].Warning {
		t.Errorf("got %d entries that end with %+v, and %d omitted entries", n, timeline.Items[n-1], timeline.Omitted)
	}
}
