// Package notice tests preemption with notice on a real control plane, and the checkpoint examples on real nodes.
package notice

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/cli"
	"muster.sh/muster/internal/dev/localcluster"
	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/test/testcluster"
)

const farFuture = "2999-01-01T00:00:00Z"

// A Job and a TFJob fill the uncordoned nodes at the start of each scenario.
func TestPreemptionWithNotice(t *testing.T) {
	ctx, c := testcluster.Start(t, testcluster.Spec{
		Scheduler: testcluster.Muster, Nodes: 2 * members, Shape: "cpu=2,memory=8Gi", Operators: true, Manifest: []byte(urgentClass),
	})
	(&scenario{t, c, ctx}).cordonSpareNodes(true)
	for _, tc := range []struct {
		name, period string
		slow         bool
		play         func(s *scenario, job, tfJob []*corev1.Pod)
	}{
		{"a notice is withdrawn if the preemptor is deleted", "1h", false, cancellation},
		{"a notice is withdrawn if other capacity is free", "1h", true, otherCapacity},
		{"a scheduler restart keeps the deadline and the freed capacity", "50s", true, restart},
		{"a tenant cannot extend the period", "5s", true, extension},
		{"long grace periods are refused", "1h", false, longGracePeriods},
		{"a cancelled job does not wait for its deadline", "1h", false, cancelledVictim},
		{"exit code 0 is reported", "1h", false, earlyExit},
	} {
		if !t.Run(tc.name, func(t *testing.T) {
			if tc.slow {
				slowtest.Skip(t)
			}
			s := &scenario{t, c, ctx}
			s.grantNotice(tc.period)
			s.must(s.Apply(ctx, s.read("testdata/victims.yaml")...))
			tc.play(s, s.awaitPods("batch", "ready", isReady), s.awaitPods("mnist", "ready", isReady))
			s.deleteJob("batch") // The Job controller doubles its delay with each evicted pod.
		}) {
			return
		}
	}
}

func cancellation(s *scenario, job, tfJob []*corev1.Pod) {
	cancel := s.preempt("cancelled")
	noticed := s.awaitNotices(slices.Concat(job, tfJob))
	s.awaitEvent(job[0].Name, "PreemptionNotice")
	s.requireStatus(true)
	cancel()
	s.requireWithdrawal(noticed)
	s.requireStatus(false)
}

func otherCapacity(s *scenario, job, tfJob []*corev1.Pod) {
	defer s.preempt("elsewhere")()
	noticed := s.awaitNotices(slices.Concat(job, tfJob))
	s.cordonSpareNodes(false)
	s.awaitPods("elsewhere", "ready", isReady)
	s.cordonSpareNodes(true)
	s.requireWithdrawal(noticed)
}

func (s *scenario) cordonSpareNodes(cordon bool) {
	s.Helper()
	patch := fmt.Appendf(nil, `{"spec": {"unschedulable": %t}}`, cordon)
	for _, name := range []string{"sim-00002", "sim-00003"} {
		_, err := s.Client().CoreV1().Nodes().Patch(s.ctx, name, types.MergePatchType, patch, metav1.PatchOptions{})
		s.must(err)
	}
}

func (s *scenario) requireWithdrawal(noticed []*corev1.Pod) {
	s.Helper()
	for _, pod := range noticed {
		if p := s.awaitVersion(pod, not(hasNotice)); isDeleted(p) || !deadline(p).IsZero() {
			s.Errorf("pod %s is deleted or still has a deadline: %v", p.Name, p.Status.Conditions)
		}
		s.awaitEvent(pod.Name, "PreemptionNoticeWithdrawn")
	}
}

func restart(s *scenario, job, tfJob []*corev1.Pod) {
	defer s.preempt("patient")()
	job, tfJob = s.awaitNotices(job), s.awaitNotices(tfJob)
	s.annotate(tfJob, v1alpha1.EvictAtAnnotation, farFuture)
	s.patch(job, `{"status": {"conditions": [{"type": "Ready", "status": "False"}]}}`, "status")
	s.requireEviction(job, 30)
	replacements := s.awaitPods("batch", "pending", not(testcluster.Bound))

	s.must(s.Outage(s.ctx, testcluster.MusterComponent))
	s.requireEviction(tfJob, 5)
	s.awaitPods("patient", "ready", isReady)
	for _, pod := range replacements {
		if len(s.Pods.List(func(p *corev1.Pod) bool { return p.UID == pod.UID && !testcluster.Bound(p) })) == 0 {
			s.Errorf("pod %s took capacity that was freed for the preemptor", pod.Name)
		}
	}
}

const budget = `
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: late}
spec: {minAvailable: 2, selector: {matchLabels: {app: batch}}}
`

func extension(s *scenario, job, tfJob []*corev1.Pod) {
	defer s.preempt("punctual")()
	job, tfJob = s.awaitNotices(job), s.awaitNotices(tfJob)
	s.annotate(job, v1alpha1.EvictAtAnnotation, farFuture)
	s.must(s.Apply(s.ctx, s.parse(budget)...))
	s.requireEviction(job, 30)
	s.requireEviction(tfJob, 5)
	s.awaitPods("punctual", "ready", isReady)
	s.must(s.Client().PolicyV1().PodDisruptionBudgets(testcluster.Namespace).Delete(s.ctx, "late", metav1.DeleteOptions{}))
}

func earlyExit(s *scenario, job, tfJob []*corev1.Pod) {
	s.preempt("last")
	job, tfJob = s.awaitNotices(job), s.awaitNotices(tfJob)
	s.annotate(job, localcluster.DurationAnnotation, "1ms")
	s.awaitEvent("batch", "ExitedDuringNotice")
	s.annotate(tfJob[:1], v1alpha1.LastCheckpointAnnotation, time.Now().UTC().Format(time.RFC3339))
	s.requireEviction(tfJob, 5)
	s.awaitPods("last", "ready", isReady)
}

func deadline(p *corev1.Pod) time.Time {
	return condition(p, v1alpha1.NoticePodCondition).LastProbeTime.UTC()
}

// awaitNotices returns the versions in which the pods got their notices.
func (s *scenario) awaitNotices(pods []*corev1.Pod) (noticed []*corev1.Pod) {
	s.Helper()
	for _, pod := range pods {
		p := s.awaitVersion(pod, hasNotice)
		if got, want := p.Annotations[v1alpha1.EvictAtAnnotation], deadline(p).Format(time.RFC3339); got != want {
			s.Errorf("the annotation of pod %s is %s, want %s", p.Name, got, want)
		}
		noticed = append(noticed, p)
	}
	return noticed
}

// requireEviction checks that pods are deleted under their original notice, with a grace period in seconds.
func (s *scenario) requireEviction(noticed []*corev1.Pod, grace int64) {
	s.Helper()
	for _, pod := range noticed {
		if p := s.awaitVersion(pod, isDeleted); *p.DeletionGracePeriodSeconds != grace || !deadline(p).Equal(deadline(pod)) {
			s.Errorf("pod %s has a grace period of %d s and the deadline %s, want %d s and %s",
				p.Name, *p.DeletionGracePeriodSeconds, deadline(p), grace, deadline(pod))
		}
	}
}

// requireStatus checks that the CLI shows both jobs as running, and shows a deadline only during a notice.
func (s *scenario) requireStatus(onNotice bool) {
	s.Helper()
	if text := s.muster("jobs"); strings.Count(text, " Running ") != 2 || strings.Contains(text, "stopping by") != onNotice {
		s.Errorf("unexpected output of muster jobs (notice: %t):\n%s", onNotice, text)
	}
	for _, name := range []string{"batch", "mnist"} {
		text := s.muster("status", name)
		if headline, _, _ := strings.Cut(strings.ToLower(text), "\n"); strings.Contains(headline, "stopping by") != onNotice {
			s.Errorf("unexpected output of muster status (notice: %t):\n%s", onNotice, text)
		}
	}
}

func (s *scenario) muster(args ...string) string {
	s.Helper()
	var out bytes.Buffer
	root := cli.NewRoot("muster")
	root.SetArgs(append([]string{"--kubeconfig", s.Kubeconfig()}, args...))
	root.SetOut(&out)
	s.must(root.ExecuteContext(s.ctx))
	return out.String()
}
