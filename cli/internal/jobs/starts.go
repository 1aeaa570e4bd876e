package jobs

import (
	"context"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	explainv1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/workload"
	"muster.sh/muster/internal/kube/schedulerclient"
)

// startsTimeout limits how long a list of jobs waits for the scheduler.
const startsTimeout = 3 * time.Second

// likelyStarts holds the likely starts of waiting gangs, under each name that can refer to them.
type likelyStarts map[gangName]*explainv1.Likely

type gangName struct{ namespace, kind, name string }

// readStarts returns the starts that the scheduler reports in time. It ignores errors, because a list is useful without starts.
func readStarts(ctx context.Context, c *apiclient.Cluster) likelyStarts {
	if c.Config == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, startsTimeout)
	defer cancel()
	client, err := schedulerclient.New(c.Config)
	if err != nil {
		return nil
	}
	client.Retries = 0
	gangs, _ := client.Gangs(ctx, c.Namespace)
	return indexStarts(gangs)
}

func indexStarts(gangs []explainv1.Gang) likelyStarts {
	starts := likelyStarts{}
	for i := range gangs {
		if g := &gangs[i]; g.Start != nil && g.Start.Likely != nil {
			for _, name := range []gangName{
				{g.Namespace, g.Kind, g.Name}, {g.Namespace, strings.ToLower(g.Owner.Kind), g.Owner.Name}, {g.Namespace, "", g.Owner.Name},
			} {
				starts[name] = sooner(starts[name], g.Start.Likely)
			}
		}
	}
	return starts
}

// of returns the first likely start among the gangs of a job, or nil.
func (s likelyStarts) of(j *workload.Job, pods []corev1.Pod) (first *explainv1.Likely) {
	namespace := j.Object.GetNamespace()
	for _, c := range schedulerclient.Candidates(j.Name()) {
		first = sooner(first, s[gangName{namespace, strings.ToLower(c.Kind), c.Name}])
	}
	for i := range pods {
		first = sooner(first, s[gangName{namespace, "pod", pods[i].Name}])
	}
	return first
}

func sooner(a, b *explainv1.Likely) *explainv1.Likely {
	if a == nil || b != nil && b.At.Before(a.At) {
		return b
	}
	return a
}
