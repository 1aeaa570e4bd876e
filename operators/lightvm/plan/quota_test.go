package plan

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	explainv1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/internal/job/jobview"
)

func TestAResizeNamesItsObstacle(t *testing.T) {
	for _, c := range []struct {
		verdict explainv1.Verdict
		reason  jobview.Reason
		message string
	}{
		{explainv1.Verdict{Code: "OverQuota", Summary: "the summary"}, jobview.WaitingForQuota, "the summary; free quota"},
		{explainv1.Verdict{Code: "NeverInQueue", Summary: "can't start"}, jobview.WaitingForQuota, "waiting for quota, because the increase is more than queue nlp"},
		{explainv1.Verdict{Code: "Behind"}, jobview.WaitingForQuota, "the free capacity or quota is reserved"},
		{explainv1.Verdict{Code: "NoRoom", RuledOut: []explainv1.RuledOut{{Constraint: "resource/cpu"}}}, jobview.WaitingForCapacity, "node n1 does not have"},
	} {
		got := WaitOf(&explainv1.Prediction{Queue: "nlp", Verdict: &c.verdict}, "n1", corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("2")})
		if want := "cannot add cpu=2 yet: " + c.message; got == nil || got.Reason != c.reason || !strings.HasPrefix(got.Message, want) {
			t.Errorf("%s: got %+v, want %s and %q", c.verdict.Code, got, c.reason, want)
		}
	}
}
