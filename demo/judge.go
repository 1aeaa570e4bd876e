package main

import (
	"errors"
	"fmt"
	"os"

	"muster.sh/muster/internal/audit"
	"muster.sh/muster/internal/demo"
)

// judge checks the API server's audit log and writes the full result to the file at the path report. It returns an
// error in any of these cases:
//   - A gang was left with only some of its required pods scheduled.
//   - A node was overcommitted.
//   - Reserved capacity was given to another pod.
//   - A driver was bound to a node before the Reservation for its executors was stored.
func judge(auditLog, report string, apps []demo.Application) error {
	log, err := audit.Open(auditLog)
	if err != nil {
		return fmt.Errorf("read the audit log: %w", err)
	}
	timeline := log.Timeline()
	gangs, missing := demo.Gangs(timeline, apps)
	reservations, err := audit.Reservations(timeline, nil)
	if err != nil {
		return err
	}
	verdict := audit.Judge(log, timeline, audit.Case{
		Gangs: gangs, Reservations: reservations, Options: audit.Options{Grace: demo.Grace, Failover: true},
	})
	out, err := os.Create(report)
	if err != nil {
		return err
	}
	if err := errors.Join(verdict.Render(out), out.Close()); err != nil {
		return fmt.Errorf("write the audit report: %w", err)
	}
	return errors.Join(missing, verdict.Err(), demo.Unreserved(gangs, reservations, 0))
}
