package trial

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/cache"

	"muster.sh/muster/benchmarks/contender"
	"muster.sh/muster/benchmarks/scenario"
	"muster.sh/muster/internal/audit"
)

const (
	// streamed is the runtime of the pods in a stream.
	streamed = 5 * time.Second
	// calmTimeout limits the wait for a scheduler to finish processing the unschedulable gangs. After the timeout, the
	// scheduler is measured anyway.
	calmTimeout = 3 * time.Minute
	calmPoll    = 3 * time.Second
	// heldPrefix is the name prefix of gangs that cannot start, and of their pods.
	heldPrefix = "held-"
	// lacking is a resource that no node has.
	lacking = corev1.ResourceName("example.com/lacking")
)

// hold creates the gangs that cannot start, and waits until the scheduler has processed those gangs.
func (m *measured) hold(ctx context.Context, load *load) error {
	var gangs []contender.Gang
	var pods []*corev1.Pod
	for i := range m.Scenario.Held / m.Scenario.Size {
		g, members := load.heldGang(i)
		gangs, pods = append(gangs, g), append(pods, members...)
	}
	if err := load.declare(ctx, gangs...); err != nil {
		return err
	}
	if err := load.create(ctx, pods...); err != nil {
		return err
	}
	return m.calm(ctx)
}

// calm waits until the scheduler is idle and has stopped writing to the unschedulable gangs. A scheduler may update a
// gang's status some time after making a decision.
func (m *measured) calm(ctx context.Context) error {
	calming, cancel := context.WithTimeout(ctx, calmTimeout)
	defer cancel()
	for before := -1; m.repeated != before; {
		before = m.repeated
		err := sleepUntil(calming, time.Now().Add(calmPoll))
		if err == nil {
			_, err = m.pollCPU(calming, isIdle)
		}
		if calming.Err() != nil {
			return ctx.Err()
		}
		if err != nil {
			return err
		}
		log, err := audit.Open(m.cluster.AuditLogPath())
		if err != nil {
			return err
		}
		m.repeated = m.repeats(audit.Writes(log))
	}
	return nil
}

// repeats returns the number of the scheduler's repeated API writes for unschedulable gangs.
func (m *measured) repeats(w audit.WriteCounts) int {
	return w.Repeats(func(o audit.ObjectName) bool { return strings.HasPrefix(o.Name, heldPrefix) }, m.wrote)
}

// heldGang returns a gang that cannot start, and its pods. Half of these gangs lack a member, and the others request a
// resource that no node has.
func (l *load) heldGang(i int) (contender.Gang, []*corev1.Pod) {
	g := contender.Gang{Namespace: scenario.Namespace, Name: fmt.Sprintf("%s%05d", heldPrefix, i), Size: l.on.Size}
	if i%2 == 0 {
		g.Size++
		return g, l.pods(g)[:l.on.Size]
	}
	pods := l.pods(g)
	for _, p := range pods {
		main := &p.Spec.Containers[0].Resources // requests equal limits
		main.Requests[lacking] = resource.MustParse("1")
		main.Limits[lacking] = resource.MustParse("1")
	}
	return g, pods
}

// stream creates a new gang whenever all pods of a gang are bound, so that the number of waiting gangs stays constant
// until the scenario ends.
func (m *measured) stream(ctx context.Context, load *load) error {
	coming, cancel := context.WithTimeout(ctx, time.Duration(m.Scenario.Seconds)*time.Second)
	defer cancel()
	starts, err := watchStarts(coming, load.client, m.Scenario.Size)
	if err != nil {
		return err
	}
	var group errgroup.Group
	var created atomic.Int64
	for range m.Scenario.Gangs {
		group.Go(func() error {
			for coming.Err() == nil {
				g := load.gang(int(created.Add(1)))
				if err := load.submit(ctx, g, streamed); err != nil { // uses ctx so that the last gang also gets all its pods
					return err
				}
				select {
				case <-starts.of(g.Name):
				case <-coming.Done():
				}
			}
			return nil
		})
	}
	return group.Wait()
}

// submit creates a gang whose pods run for the given duration.
func (l *load) submit(ctx context.Context, g contender.Gang, runs time.Duration) error {
	if err := l.declare(ctx, g); err != nil {
		return err
	}
	pods := l.pods(g)
	for _, p := range pods {
		lasting(p, runs)
	}
	return l.create(ctx, pods...)
}

// starts tracks when all members of each gang have been bound.
type starts struct {
	size int

	mu    sync.Mutex
	gangs map[string]*start
}

type start struct {
	bound int
	whole chan struct{}
}

// watchStarts watches bound pods until ctx is canceled.
func watchStarts(ctx context.Context, client kubernetes.Interface, size int) (*starts, error) {
	s := &starts{size: size, gangs: map[string]*start{}}
	bound := fields.OneTermNotEqualSelector("spec.nodeName", "").String()
	factory := informers.NewSharedInformerFactoryWithOptions(client, 0, informers.WithNamespace(scenario.Namespace),
		informers.WithTweakListOptions(func(o *metav1.ListOptions) { o.FieldSelector = bound }))
	pods := factory.Core().V1().Pods().Informer()
	_, err := pods.AddEventHandler(cache.ResourceEventHandlerFuncs{AddFunc: func(object any) {
		if p, ok := object.(*corev1.Pod); ok {
			s.note(p.Labels[contender.GangLabel])
		}
	}})
	if err != nil {
		return nil, fmt.Errorf("watch the pods: %w", err)
	}
	factory.Start(ctx.Done())
	factory.WaitForCacheSync(ctx.Done())
	return s, nil
}

// note counts one bound member of a gang.
func (s *starts) note(gang string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	g := s.get(gang)
	if g.bound++; g.bound == s.size {
		close(g.whole)
	}
}

// of returns a channel that is closed when all members of the gang have been bound.
func (s *starts) of(gang string) <-chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.get(gang).whole
}

func (s *starts) get(gang string) *start {
	g := s.gangs[gang]
	if g == nil {
		g = &start{whole: make(chan struct{})}
		s.gangs[gang] = g
	}
	return g
}

// judgeStream computes the pods bound per second in a Stream scenario, and the repeated API writes for unschedulable
// gangs. Binding a pod of an unschedulable gang counts as a scheduler error.
func (m *measured) judgeStream(gangs []audit.Gang, w audit.WriteCounts) {
	m.result.Rate = float64(m.result.Bound) / float64(m.Scenario.Seconds)
	m.result.Repeats = m.repeats(w) - m.repeated
	for _, g := range gangs {
		if !strings.HasPrefix(g.Name, heldPrefix) {
			continue
		}
		if i := slices.IndexFunc(g.Members, func(p *audit.Pod) bool { return p.Bound.Known() }); i >= 0 {
			m.result.Faults = append(m.result.Faults, fmt.Sprintf("gang %s can't start, but pod %s was bound", g, g.Members[i].Name))
		}
	}
}
