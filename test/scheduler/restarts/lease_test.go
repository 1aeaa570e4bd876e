package restarts

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"syscall"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/wait"

	visibility "muster.sh/muster/api/visibility/v1alpha1"
	"muster.sh/muster/internal/audit"
	"muster.sh/muster/test/testcluster"
)

const ofReplicas = 20 // gangs

// The component names of the replicas, in the order in which they lead.
const firstReplica, secondReplica = testcluster.MusterComponent + "-1", testcluster.MusterComponent + "-0"

// settings shorten the wait for a dead leader's lease, and throttle binds so that some are pending when the leader is
// paused.
const settings = `
leaderElection:
  leaseDuration: 4s
  renewDeadline: 3s
  retryPeriod: 500ms
clientConnection:
  qps: 10
  burst: 10
`

// The leader is killed. The next leader is paused, loses the lease and resumes.
func TestTwoReplicasFollowEachOtherWithoutAFault(t *testing.T) {
	ctx, c := testcluster.Start(t, testcluster.Spec{
		Scheduler: testcluster.Muster, Replicas: 2, Config: settings, Nodes: 4, Shape: "cpu=11,memory=64Gi",
	})
	s := &replicas{Cluster: c, ctx: ctx}
	if err := s.letLead(firstReplica, secondReplica); err != nil {
		t.Fatal(err)
	}
	if err := c.CreatePodGroups(ctx, equalGroups(ofReplicas, 2*time.Second)...); err != nil {
		t.Fatal(err)
	}
	if err := s.awaitBound(ofReplicas * members / 4); err != nil {
		t.Fatal(err)
	}
	if err := s.killLeader(); err != nil {
		t.Fatal(err)
	}
	if err := s.awaitBound(ofReplicas * members / 2); err != nil {
		t.Fatal(err)
	}
	if err := s.sleepThroughLease(); err != nil {
		t.Fatal(err)
	}
	if err := c.Pods.Await(ctx, "all members have ended", func(pods []*corev1.Pod) bool {
		return testcluster.Count(pods, testcluster.Ended) == ofReplicas*members
	}); err != nil {
		t.Error(err)
	}
	if err := s.awaitAnswer(); err != nil {
		t.Error(err)
	}
	verdict, tl := c.Judge(t, 0)
	s.logTakeovers(t, tl)
	if err := verdict.Err(); err != nil {
		t.Error(err)
	}
	// The paused replica must not send its pending binds when it resumes. The API server would reject most of them, but
	// not a bind for a pod that the next leader has not bound yet. A bind that was in flight when the first leader was
	// killed counts as interrupted, not as rejected.
	binds := verdict.Writes.All.Sum(func(w audit.Write) bool { return w.Resource == "pods/binding" })
	if refused := binds.Failed - binds.Interrupted; refused > 0 {
		t.Errorf("the API server refused %d binds: a replica kept binding after it lost the lease", refused)
	}
}

// replicas controls two scheduler replicas.
type replicas struct {
	*testcluster.Cluster
	ctx       context.Context
	takeovers []time.Time // when each new leader was seen
}

// logTakeovers logs how long each new leader took to bind a pod.
func (s *replicas) logTakeovers(t *testing.T, tl *audit.Timeline) {
	for _, at := range s.takeovers {
		first := tl.End
		for _, pod := range tl.Pods {
			if pod.Bound.After.After(at) && pod.Bound.After.Before(first) {
				first = pod.Bound.After
			}
		}
		t.Logf("a new leader sent its first bind after %s", first.Sub(at).Round(time.Millisecond))
	}
}

func (s *replicas) awaitBound(n int) error {
	return s.Pods.Await(s.ctx, fmt.Sprintf("%d pods are bound", n), func(pods []*corev1.Pod) bool {
		return testcluster.Count(pods, testcluster.Bound) >= n
	})
}

// awaitAnswer waits until the scheduler responds through the API server. The API server calls the standby replica,
// which forwards the request, once it detects that the replica is back.
func (s *replicas) awaitAnswer() error {
	var last error
	err := wait.PollUntilContextTimeout(s.ctx, 200*time.Millisecond, time.Minute, true, func(ctx context.Context) (bool, error) {
		last = s.Client().Discovery().RESTClient().Get().AbsPath("/apis", visibility.GroupVersion.String(), "gangs").MaxRetries(0).Do(ctx).Error()
		return last == nil, nil
	})
	if err != nil {
		return fmt.Errorf("the scheduler does not respond through the API server: %w", last)
	}
	return nil
}

// letLead makes one replica the leader and the other a standby.
func (s *replicas) letLead(leader, follower string) error {
	holder, err := s.AwaitLeader(s.ctx, testcluster.MusterComponent, "")
	if err != nil {
		return err
	}
	for _, component := range []string{leader, follower} {
		if err := s.Kill(component); err != nil {
			return err
		}
	}
	if err := s.Start(s.ctx, leader); err != nil {
		return err
	}
	if _, err := s.AwaitLeader(s.ctx, testcluster.MusterComponent, holder); err != nil {
		return err
	}
	return s.Start(s.ctx, follower)
}

// leader is the replica that holds the lease.
type leader struct {
	component, identity string
	pid                 int
}

// findLeader waits until a running replica holds the lease. On a busy machine, a leader can miss a renewal and exit at
// any time. The log of each replica contains its own identity.
func (s *replicas) findLeader() (l leader, err error) {
	err = wait.PollUntilContextCancel(s.ctx, 100*time.Millisecond, true, func(ctx context.Context) (bool, error) {
		if l.identity, err = s.AwaitLeader(ctx, testcluster.MusterComponent, ""); err != nil {
			return false, err
		}
		log, err := os.ReadFile(s.LogPath(firstReplica))
		if err != nil {
			return false, err
		}
		if l.component = secondReplica; bytes.Contains(log, []byte(l.identity)) {
			l.component = firstReplica
		}
		l.pid, err = s.PID(l.component)
		return l.pid > 0, err // A signal to PID 0 would reach the test's own process group.
	})
	return l, err
}

// awaitTakeover waits for the successor of a leader that was stopped at the given time.
func (s *replicas) awaitTakeover(l leader, stopped time.Time) error {
	_, err := s.AwaitLeader(s.ctx, testcluster.MusterComponent, l.identity)
	s.Excuse(stopped)
	s.takeovers = append(s.takeovers, time.Now())
	return err
}

// killLeader kills the leader and restarts it as a standby of the next leader.
func (s *replicas) killLeader() error {
	l, err := s.findLeader()
	if err != nil {
		return err
	}
	began := time.Now()
	if err := s.Kill(l.component); err != nil {
		return err
	}
	return errors.Join(s.awaitTakeover(l, began), s.Start(s.ctx, l.component))
}

// sleepThroughLease pauses the leader's process until another replica holds the lease.
func (s *replicas) sleepThroughLease() error {
	l, err := s.findLeader()
	if err != nil {
		return err
	}
	began := time.Now()
	if err := syscall.Kill(l.pid, syscall.SIGSTOP); err != nil {
		return fmt.Errorf("stop %s: %w", l.component, err)
	}
	return errors.Join(s.awaitTakeover(l, began), syscall.Kill(l.pid, syscall.SIGCONT))
}
