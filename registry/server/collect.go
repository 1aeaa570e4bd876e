package server

import (
	"context"
	"net/http"
	"time"

	"k8s.io/apimachinery/pkg/util/sets"

	"muster.sh/muster/internal/registryapi"
	"muster.sh/muster/registry/access"
	"muster.sh/muster/registry/cluster"
	"muster.sh/muster/registry/store"
)

// collector is the user in the audit events of garbage collection.
const collector = "system:muster-registry:garbage-collector"

// CollectEvery collects garbage until the context ends. Only the leader may call it.
func (s *Server) CollectEvery(ctx context.Context, interval time.Duration, retention store.Retention) error {
	ended, err := s.Cluster.WatchEndedPods()
	for next := time.After(0); err == nil && ctx.Err() == nil; {
		select {
		case <-ctx.Done():
		case <-ended.Added:
			s.noteEnded(ctx, ended, retention)
		case <-next:
			s.collect(ctx, ended, retention)
			next = time.After(interval)
		}
	}
	return err
}

// noteEnded renews the images of ended pods, because a pod can start and end between two collections.
func (s *Server) noteEnded(ctx context.Context, ended *cluster.EndedPods, retention store.Retention) {
	for name, use := range ended.Take() {
		s.inProject(ctx, name, func(p *store.Project) error { return p.NoteUse(ctx, use, retention) })
	}
}

// collect collects the garbage of all projects and caches, one at a time.
func (s *Server) collect(ctx context.Context, ended *cluster.EndedPods, configured store.Retention) {
	retention := configured
	var pinned map[string]sets.Set[registryapi.Reference]
	names, err := s.Store.Projects(ctx)
	if len(names) > 0 && retention.KeepUntagged > 0 {
		pinned, err = s.pinnedImages(ctx, names)
	}
	if s.logFailure(ctx, "", err); err != nil {
		retention.KeepUntagged = 0 // A workload might need any of the images.
	}
	for _, name := range names {
		uses := append(s.Cluster.Uses(name), pinned[name].UnsortedList())
		s.noteEnded(ctx, ended, configured)
		s.inProject(ctx, name, func(p *store.Project) error { return s.collectProject(ctx, name, p, uses, retention) })
	}
	for name, cache := range s.Caches {
		s.logFailure(ctx, name, cache.Collect(ctx))
	}
}

func (s *Server) inProject(ctx context.Context, name string, change func(*store.Project) error) {
	project, err := s.project(ctx, name)
	if err == nil && ctx.Err() == nil {
		err = change(project)
	}
	s.logFailure(ctx, name, err)
}

func (s *Server) logFailure(ctx context.Context, project string, err error) {
	if err != nil && ctx.Err() == nil {
		s.Log.Error("cannot collect garbage", "project", project, "error", err)
	}
}

// pinnedImages returns the images of each project that workloads name by digest. A workload counts only if it may pull the image, so
// that a tenant without access cannot fill a project's quota.
func (s *Server) pinnedImages(ctx context.Context, projects []string) (map[string]sets.Set[registryapi.Reference], error) {
	pinned := map[string]sets.Set[registryapi.Reference]{}
	for _, name := range projects {
		pinned[name] = sets.New[registryapi.Reference]()
	}
	return pinned, s.Cluster.EachPin(ctx, s.KeepImages, func(pin cluster.Pin) error {
		if images := pinned[pin.Project]; images == nil || images.Has(pin.Image) {
			return nil
		}
		project, err := s.Store.Project(ctx, pin.Project)
		if err != nil {
			return err
		}
		if exists, err := project.Has(ctx, pin.Image); !exists {
			return err
		}
		allowed := pin.Namespace == ""
		if !allowed {
			allowed, err = s.Access.Allows(ctx, access.PodsOf(pin.Namespace), permission(registryapi.Pull, pin.Project, pin.Image.Repository))
		}
		if allowed {
			pinned[pin.Project].Insert(pin.Image)
		}
		return err
	})
}

func (s *Server) collectProject(ctx context.Context, name string, p *store.Project, uses []store.Use, r store.Retention) error {
	started := time.Now()
	collected, err := p.Collect(ctx, uses, r)
	for _, image := range collected.Images {
		if r.DryRun {
			s.Log.Info("would delete an unused image", "project", name, "image", image.String())
			continue
		}
		s.Audit.Record(registryapi.ImageAuditEvent{
			User: collector, Action: registryapi.Delete, Project: name, Image: image.String(), Status: http.StatusOK,
		})
	}
	if collected.Bytes > 0 {
		s.Log.Info("collected garbage", "project", name, "bytes", collected.Bytes, "took", time.Since(started).String())
	}
	return err
}
