package demo

import (
	"fmt"
	"time"

	"muster.sh/muster/internal/audit"
)

// Grace is the longest pause between the binds of a gang that the demo does not examine. See [audit.StrandedGangs].
const Grace = 5 * time.Second

// Gangs returns the gangs of the applications in a timeline. It returns an error unless the timeline has a driver for
// every application.
func Gangs(tl *audit.Timeline, apps []Application) ([]audit.Gang, error) {
	executors := map[string]int{}
	for _, app := range apps {
		executors[app.Name] = app.Executors
	}
	drivers := 0
	gangs := audit.SparkApplications(tl, func(app audit.SparkApp) int {
		if app.Driver == nil {
			return -1
		}
		drivers++
		return executors[app.Driver.Labels[appNameLabel]]
	})
	if drivers != len(apps) {
		return gangs, fmt.Errorf("found %d drivers for %d applications", drivers, len(apps))
	}
	return gangs, nil
}

// Unreserved returns an error if a driver was bound before capacity for its executors was reserved. Times from a watch,
// unlike times from an audit log, can be late by up to lag.
func Unreserved(gangs []audit.Gang, reservations []audit.Reservation, lag time.Duration) error {
	for _, gang := range gangs {
		for _, pod := range gang.Members {
			if pod.Labels[roleLabel] != "driver" || !pod.Bound.Known() {
				continue
			}
			reserved := 0
			for _, r := range reservations {
				if r.Stored.By.After(pod.Bound.By.Add(lag)) {
					continue // The reservation was stored too late.
				}
				if _, mine := r.Claims(pod); mine {
					reserved = max(reserved, executorSlots(r))
				}
			}
			if need := gang.Min - 1; reserved < need {
				return fmt.Errorf("driver %s was bound while capacity for %d of its %d executors was reserved", pod, reserved, need)
			}
		}
	}
	return nil
}

func executorSlots(r audit.Reservation) int {
	n := 0
	for _, slot := range r.Slots {
		if slot.Role == "executor" {
			n += slot.Count
		}
	}
	return n
}
