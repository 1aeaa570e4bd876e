package source

import (
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	v1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"pgregory.net/rapid"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/queue"
)

func TestAnInvalidPolicyIsReportedAndChangesNothingElse(t *testing.T) {
	valid := map[string]string{
		v1alpha1.QueueMaxRunningAnnotation: " 20", v1alpha1.QueueMaxPerUserAnnotation: "cpu=2", v1alpha1.QueueUserTurnsAnnotation: "True",
		v1alpha1.QueueUsageHalfLifeAnnotation: "7d", v1alpha1.QueueBudgetAnnotation: "0.5", v1alpha1.QueueIdleGPUTimeoutAnnotation: "2h",
	}
	want := queue.Spec{
		MaxRunning: 20, MaxPerUser: queue.Limits{{Name: "cpu", Value: 2000}}, UserTurns: new(true), UsageHalfLife: 7 * 24 * time.Hour, Budget: 0.5,
		IdleGPUTimeout: new(2 * time.Hour),
	}
	var got queue.Spec
	if notes := readPolicies(valid, &got); len(notes) > 0 || !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v and %q", got, notes)
	}
	for key := range valid {
		for _, text := range []string{"", "-1", "NaN", "Inf", "5,000", "yes", "gpu=1", "memory=512m", "nvidia.com/gpu@h100=1"} {
			var got queue.Spec
			notes := readPolicies(map[string]string{key: text}, &got)
			if len(notes) != 1 || !strings.Contains(notes[0], key) || !reflect.DeepEqual(got, queue.Spec{}) {
				t.Errorf("%s=%q: got %+v and %q", key, text, got, notes)
			}
		}
	}
}

func TestAMistypedActionSuspendsNothing(t *testing.T) {
	for text, isValid := range map[string]bool{"report": true, "Report": true, "reprot": false, "": false} {
		var got queue.Spec
		notes := readPolicies(map[string]string{v1alpha1.QueueIdleGPUActionAnnotation: text}, &got)
		if !*got.OnlyReportsIdleGPUs || (len(notes) == 0) != isValid {
			t.Errorf("%q: got %+v and %q", text, got, notes)
		}
	}
}

// A pod, its Job, the Job's CronJob and the setting arrive in any order.
func TestAPodGetsTheCheckedUserOfItsNearestWorkload(t *testing.T) {
	control := func(o metav1.Object, kind string) {
		o.SetOwnerReferences([]metav1.OwnerReference{{APIVersion: "batch/v1", Kind: kind, Name: "work", UID: "work", Controller: new(true)}})
	}
	rapid.Check(t, func(rt *rapid.T) {
		c, users := leading(t), rapid.SampledFrom([]string{"", "ann", "bob", "system:serviceaccount:team:ci"})
		c.identifiesUsers = true
		ofJob, ofSchedule := users.Draw(rt, "job"), users.Draw(rt, "schedule")
		p := newPod("member", func(p *v1.Pod) {
			p.Annotations = map[string]string{v1alpha1.GangMembersAnnotation: "1", v1alpha1.SubmittedByAnnotation: "forged"}
			control(p, "Job")
		})
		set := func(kind, user string) func() {
			return func() {
				u := &unstructured.Unstructured{}
				u.SetNamespace(p.Namespace)
				u.SetName("work")
				if u.SetAnnotations(map[string]string{v1alpha1.SubmittedByAnnotation: user}); kind == "Job" {
					control(u, "CronJob")
				}
				c.needSubmitters()
				workloadKinds[slices.IndexFunc(workloadKinds, func(k workloadKind) bool { return k.kind == kind })].api().set(c, u)
			}
		}
		steps := []func(){set("Job", ofJob), set("CronJob", ofSchedule), func() { c.setPod(p) }}
		for _, i := range rapid.Permutation([]int{0, 1, 2}).Draw(rt, "order") {
			steps[i]()
		}
		want := map[string]string{"ann": "user ann", "bob": "user bob"}[ofJob]
		if ofJob == "" {
			want = map[string]string{"ann": "user ann", "bob": "user bob"}[ofSchedule]
		}
		events, _ := c.take()
		got := "no event"
		for _, e := range events {
			if set, is := e.(core.PodSet); is {
				got = set.Member.User
			}
		}
		if c.removePod(p); got != want || len(c.submitters.awaiting) > 0 {
			rt.Fatalf("got %q, want %q; still awaited: %v", got, want, c.submitters.awaiting)
		}
	})
}

func TestADurationNeedsAUnit(t *testing.T) {
	for _, key := range []string{v1alpha1.QueueUsageHalfLifeAnnotation, v1alpha1.QueueIdleGPUTimeoutAnnotation} {
		if notes := readPolicies(map[string]string{key: "120"}, &queue.Spec{}); len(notes) != 1 {
			t.Errorf("%s: got %q", key, notes)
		}
	}
}

func TestTheInvalidEntryOfALimitPerUserIsNamed(t *testing.T) {
	for _, entry := range []string{"gpu=2", "memory=512m", "nvidia.com/gpu@h100=1", "pods"} {
		notes := readPolicies(map[string]string{v1alpha1.QueueMaxPerUserAnnotation: "cpu=2, " + entry}, &queue.Spec{})
		if len(notes) != 1 || !strings.Contains(notes[0], `the entry "`+entry+`"`) {
			t.Errorf("%s: got %q", entry, notes)
		}
	}
}
