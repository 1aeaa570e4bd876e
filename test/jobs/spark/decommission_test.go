package spark

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"sync"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/internal/dev/sparksubmit"
	"muster.sh/muster/test/testcluster"
)

const checkpointsGuide = "../../../docs/guides/checkpoints.md"

// An application with the guide's settings loses four of its six executors in two preemptions. The second preemption
// starts while the first victims terminate, so its victims can be the targets of a migration.
func TestPreemptedExecutorsMigrateTheirShuffleData(t *testing.T) {
	slowtest.Skip(t)
	const executors = 6
	s := newFixture(t)
	s.share = *resource.NewMilliQuantity(s.share.MilliValue()/2, resource.DecimalSI)
	s.play(t, func(s *scenario) {
		s.must(s.Apply(s.ctx, testcluster.Examples(t, checkpointsGuide, "Queue")...))
		a := application{name: "shuffle", executors: 2, steps: []int{executors, rest}, settings: append(s.settingsOfGuide(),
			sparksubmit.Setting{Key: "spark.executor.instances", Value: fmt.Sprint(executors)},
			sparksubmit.Setting{Key: "spark.executor.maxNumFailures", Value: "1"},
		)}
		s.prepare(a)
		s.must(s.spark.Submit(s.ctx, sparksubmit.Application{
			Name: a.name, Settings: s.settings(a), File: "local://" + s.inPods("shuffle.py"), Args: s.arguments(a),
		}))
		s.meet(a, 0)()
		readAgain := sync.OnceFunc(s.meet(a, 1))
		defer readAgain()

		s.createPreemptors("first", 3) // One of them fits on free capacity.
		s.awaitRunning(a, 4)
		for _, pod := range s.Pods.List(of(a)) {
			if grace := pod.DeletionGracePeriodSeconds; grace != nil && !testcluster.Ended(pod) && *grace != 300 {
				s.Errorf("executor %s has a grace period of %d s, want the queue's notice period", pod.Name, *grace)
			}
		}
		s.createPreemptors("second", 2)
		s.await("the preemptors have replaced four executors", func() bool {
			bound := s.Pods.List(testcluster.And(inNamespace, testcluster.Bound, alive))
			return len(bound) == places && testcluster.Count(bound, testcluster.IsExecutor) == a.executors
		})

		readAgain()
		s.succeed(a)
		lines, err := s.log(s.ctx, s.awaitDriver(a, "exists", anyPod).Name)
		s.must(err)
		if want := fmt.Sprint("MAP TASKS ", executors); !slices.Contains(lines, want) {
			s.Errorf("the driver's log lacks %q, so map tasks ran again", want)
		}
	})
	s.judge(t)
}

// settingsOfGuide returns the settings that the guide recommends for decommissioning.
func (s *scenario) settingsOfGuide() (settings []sparksubmit.Setting) {
	text, err := os.ReadFile(checkpointsGuide)
	s.must(err)
	for _, match := range regexp.MustCompile(`(?m)^--conf (\S+)=(\S+)`).FindAllStringSubmatch(string(text), -1) {
		settings = append(settings, sparksubmit.Setting{Key: match[1], Value: match[2]})
	}
	return settings
}

// createPreemptors creates pods in the guide's queue. Each pod is as large as an executor.
func (s *scenario) createPreemptors(name string, pods int) {
	for i := range pods {
		pod := s.Pod(fmt.Sprint(name, "-", i), 0, 0)
		pod.Namespace, pod.Labels = namespace, map[string]string{v1alpha1.QueueLabel: "training"}
		pod.Spec.Containers[0].Image = "muster.local/pause:1"
		pod.Spec.Containers[0].Resources.Requests[corev1.ResourceCPU] = s.share
		s.must(s.CreatePod(s.ctx, pod))
	}
}
