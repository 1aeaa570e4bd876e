// Package endurance tests the reference installation under load and faults, and then restores it to a new cluster.
package endurance

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"golang.org/x/sync/errgroup"

	"muster.sh/muster/internal/dev/localcluster"
	"muster.sh/muster/internal/dev/slowtest"
)

var duration = flag.Duration("endurance", 0, "repeat the faults for at least this long")

// backlog has pods of one size. Together, the sizes leave no node with enough CPU for a component.
const backlog = `
apiVersion: apps/v1
kind: Deployment
metadata: {namespace: backlog, name: cpu-%[1]s}
spec:
  replicas: %[2]d
  selector: {matchLabels: {size: %[1]s}}
  template:
    metadata: {labels: {size: %[1]s}}
    spec:
      schedulerName: muster
      containers: [{name: main, image: "muster.local/pause:1", resources: {requests: {cpu: %[1]s}}}]
`

func TestThePlatformEndures(t *testing.T) {
	slowtest.Skip(t)
	archive, err := localcluster.ShellImage(t.Context())
	shell, readErr := tarball.ImageFromPath(archive, nil)
	if err = errors.Join(err, readErr); err != nil {
		t.Fatal(err)
	}
	w, backup, teams := newWitness(t), filepath.Join(t.TempDir(), "muster.zip"), []*team{{name: "nlp", base: shell}, {name: "vision", base: shell}}
	survived := t.Run("faults", func(t *testing.T) {
		s := newSite(t, w, "")
		for _, m := range teams {
			m.signIn(s)
			m.settle()
		}
		s.run("vision", "muster vm create box --cpu 500m --wait")
		for i, size := range []string{"4000m", "1000m", "300m", "100m"} {
			s.run(admin, "kubectl apply -f", s.file(fmt.Sprintf(backlog, size, 4+i)))
		}
		s.endure(teams)
		s.await("Pending", func() (string, error) { return s.try(admin, "kubectl get pods -n backlog") })
		for _, m := range teams {
			m.verify()
		}
		s.run(admin, "kubectl patch queue backlog --subresource=status --type=merge -p", `{"status": {"state": "Closed"}}`)
		t.Log(s.run(admin, "muster backup", backup))
	})
	if survived && teams[0].site != nil {
		t.Run("restore", func(t *testing.T) { newSite(t, w, teams[0].host).restore(backup, teams) })
	}
}

func (s *site) endure(teams []*team) {
	running, stop := context.WithCancel(s.Context())
	var work errgroup.Group
	defer func() {
		stop()
		s.must(work.Wait())
	}()
	for _, m := range teams {
		work.Go(func() error {
			for pace := time.Tick(20 * time.Second); running.Err() == nil; <-pace {
				if err := m.deliver(len(m.deliveries)%3 == 0); err != nil {
					return err
				}
			}
			return nil
		})
	}
	start, components := time.Now(), s.components()
	for _, c := range components {
		s.holdDown(c)
	}
	for round := 0; round == 0 || time.Since(start) < *duration; round++ {
		s.awaitHealth()
		for _, c := range components {
			s.kill(c)
		}
		for i, fault := range []func(){s.drain, s.fillVolume, s.upgrade} {
			began := time.Now()
			fault()
			s.awaitHealth()
			s.Logf("the %s took %.0f s", []string{"drain", "full volume", "upgrade"}[i], time.Since(began).Seconds())
		}
	}
}

func (s *site) restore(backup string, teams []*team) {
	if out, err := s.try(admin, "muster restore", backup); err == nil || !strings.Contains(out, "restore its claim box-disk first") {
		s.Errorf("the VM was not held back: %s", out)
	}
	s.Log(s.run(admin, "muster restore --empty-volumes", backup))
	for _, m := range teams {
		m.signIn(s)
		s.must(m.deliver(true))
		m.verify()
	}
	if owner := s.run("nlp", "kubectl get secrets -l muster.sh/microservice -o jsonpath={..ownerReferences[0].name}"); owner != "shop" {
		s.Errorf("the service's Secret has the owner %q", owner)
	}
	s.run(admin, "kubectl wait queue/backlog --for=jsonpath={.status.state}=Closed")

	s.must(s.cluster.UpgradePlatform(s.Context(), "--set-json", "teams=[]"))
	for _, m := range teams {
		s.await("Forbidden", func() (string, error) { return s.try(m.name, "kubectl get pods") })
		s.run(admin, "kubectl get microservice/shop -n", m.name, "queue/"+m.name)
	}
}
