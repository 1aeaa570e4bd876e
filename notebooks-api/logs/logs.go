// Package logs connects package joblog to the HTTP API. It provides the client of the log store, and the responses that
// stream a log. Package jobs finds the workload and authorizes the caller.
package logs

import "muster.sh/muster/internal/job/joblog"

type (
	// Source opens the logs on nodes with the permissions of the caller in the context.
	Source = joblog.Node
	// Pods is the Source of a cluster.
	Pods = joblog.Cluster
	// Searcher reads stored logs, including the logs of deleted pods. Store implements it.
	Searcher = joblog.Store
)
