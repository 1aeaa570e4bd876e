package jobs

import (
	"context"

	corev1 "k8s.io/api/core/v1"

	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/workload"
	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/kube/schedulerclient"
)

// readStarts returns the likely starts of the waiting gangs, or nil.
func readStarts(ctx context.Context, c *apiclient.Cluster) schedulerclient.Starts {
	if c.Config == nil {
		return nil
	}
	client, err := schedulerclient.New(c.Config)
	if err != nil {
		return nil
	}
	return client.Starts(ctx, c.Namespace)
}

// startOf returns the likely start of a job.
func startOf(starts schedulerclient.Starts, j *workload.Job, why cause.Code, pods []corev1.Pod) schedulerclient.Estimate {
	names := make([]string, len(pods))
	for i := range pods {
		names[i] = pods[i].Name
	}
	return starts.Of(j.Object.GetNamespace(), j.Name(), why, names)
}
