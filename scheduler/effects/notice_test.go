package effects

import (
	"testing"
	"time"

	v1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes/fake"
	clienttesting "k8s.io/client-go/testing"
	clocktesting "k8s.io/utils/clock/testing"

	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
)

func TestATerminatingPodCannotOutlastItsNotice(t *testing.T) {
	now := time.Now()
	notice := &core.Notice{Until: now.Add(time.Minute)}
	for name, c := range map[string]struct {
		order     eviction
		own, want int64
	}{
		"a notice":           {eviction{notice: notice}, 1e6, 90},
		"a short period":     {eviction{notice: notice}, 60, 0},
		"a withdrawal":       {eviction{notice: &core.Notice{}}, 1e6, 0},
		"the end of notice":  {eviction{Evict: core.Evict{Grace: core.GraceAfterNotice}}, 1e6, 30},
		"any other eviction": {eviction{}, 1e6, 0},
	} {
		pod := &v1.Pod{ObjectMeta: metav1.ObjectMeta{Name: "p", DeletionTimestamp: &metav1.Time{Time: now}, DeletionGracePeriodSeconds: &c.own}}
		client := fake.NewClientset()
		e := evictions{cfg: &Config{Client: client, Clock: clocktesting.NewFakeClock(now), Pod: func(gang.PodID) *v1.Pod { return pod }}}
		err, got := e.send(t.Context(), &c.order), int64(0)
		for _, a := range client.Actions() {
			got = *a.(clienttesting.DeleteAction).GetDeleteOptions().GracePeriodSeconds
		}
		if err != nil || got != c.want {
			t.Errorf("%s: the pod is deleted again with %d s, want %d s; error: %v", name, got, c.want, err)
		}
	}
}
