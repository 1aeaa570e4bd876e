package jobs

import (
	"strings"
	"testing"
	"time"

	sparkv1beta2 "github.com/kubeflow/spark-operator/v2/api/v1beta2"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	explainv1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/kube/schedulerclient"
)

func TestAJobShowsTheLikelyStartOfItsOwnGang(t *testing.T) {
	gang := func(namespace, driver string, in time.Duration) explainv1.Gang {
		at := time.Now().Add(in)
		return explainv1.Gang{
			Kind: "spark", Namespace: namespace, Name: "id-" + driver, Owner: explainv1.Object{Kind: "Pod", Name: driver},
			Start: &explainv1.Start{Likely: &explainv1.Likely{At: at, Earliest: at, Latest: at}},
		}
	}
	gangs := []explainv1.Gang{gang("b", "pi-driver", time.Hour), gang("a", "e-driver", 2*time.Hour), gang("a", "pi-driver", 3*time.Hour)}
	j := jobFrom(jobview.Spark, &sparkv1beta2.SparkApplication{ObjectMeta: metav1.ObjectMeta{Namespace: "a", Name: "pi"}})
	starts := schedulerclient.Starts{}
	for i := range gangs {
		starts.Add(&gangs[i])
	}
	row := jobRow(&j, new(j.Status(jobview.Observed{})), startOf(starts, &j, cause.WaitingForTurn, nil))
	if want := "; likely start " + output.LikelyStart(gangs[2].Start.Likely); !strings.HasSuffix(row.Cells[5], want) || row.Cells[5] == want {
		t.Errorf("got %q, want a reason and %q", row.Cells[5], want)
	}
	if got := startOf(schedulerclient.Starts{}, &j, cause.Evicted, nil); !strings.Contains(got.WhyNone, "next pods") {
		t.Errorf("a job that waits to retry has the reason %q", got.WhyNone)
	}
	for want, none := range map[string]schedulerclient.Starts{"could not be read": nil, "not estimated it yet": {}} {
		if got := startOf(none, &j, cause.WaitingForTurn, nil); !strings.Contains(got.WhyNone, want) {
			t.Errorf("got the reason %q, want %q", got.WhyNone, want)
		}
	}
}
