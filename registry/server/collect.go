package server

import (
	"context"
	"net/http"
	"time"

	"muster.sh/muster/internal/registryapi"
)

// collector is the user in the audit events of garbage collection.
const collector = "system:muster-registry:garbage-collector"

// Collect collects the garbage of all projects and caches, one at a time. Only the leader may call it.
func (s *Server) Collect(ctx context.Context, keepUntagged time.Duration) {
	report := func(name string, err error) {
		if err != nil && ctx.Err() == nil {
			s.Log.Error("cannot collect garbage", "project", name, "error", err)
		}
	}
	names, err := s.Store.Projects(ctx)
	report("", err)
	for _, name := range names {
		report(name, s.collectProject(ctx, name, keepUntagged))
	}
	for name, cache := range s.Caches {
		report(name, cache.Collect(ctx))
	}
}

func (s *Server) collectProject(ctx context.Context, name string, keepUntagged time.Duration) error {
	project, err := s.Store.Project(ctx, name)
	if err != nil || ctx.Err() != nil {
		return err
	}
	started := time.Now()
	collected, err := project.Collect(ctx, s.Cluster.Uses(name), keepUntagged)
	for _, image := range collected.Images {
		s.Audit.Record(registryapi.ImageAuditEvent{
			User: collector, Action: registryapi.Delete, Project: name, Image: image.String(), Status: http.StatusOK,
		})
	}
	if collected.Bytes > 0 {
		s.Log.Info("collected garbage", "project", name, "bytes", collected.Bytes, "took", time.Since(started).String())
	}
	return err
}
