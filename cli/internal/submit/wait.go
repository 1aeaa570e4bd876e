package submit

import (
	"context"
	"errors"
	"fmt"
	"io"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/fields"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/cli/internal/workload"
	"muster.sh/muster/internal/job/jobview"
)

// awaitAll waits for each job in turn, and returns the errors of the jobs that did not succeed.
func awaitAll(ctx context.Context, c *apiclient.Cluster, out io.Writer, objects []*unstructured.Unstructured) error {
	var failed []error
	for _, o := range objects {
		if k := kindOf(o); k.Class == jobview.JobClass { // Other kinds never finish.
			failed = append(failed, awaitJob(ctx, c, out, k, o))
		}
	}
	return errors.Join(failed...)
}

// awaitJob shows the status of a job until the job finishes.
func awaitJob(ctx context.Context, c *apiclient.Cluster, out io.Writer, k *jobview.Kind, o client.Object) error {
	shown := output.NewScreen(out)
	for {
		w, err := c.Watch(ctx, k.List(), client.InNamespace(o.GetNamespace()), client.MatchingFieldsSelector{
			Selector: fields.OneTermEqualSelector("metadata.name", o.GetName()),
		})
		if err != nil {
			return err
		}
		for e := range w.ResultChan() {
			now, ok := e.Object.(*unstructured.Unstructured)
			if !ok || now.GetUID() != o.GetUID() {
				continue
			}
			j := workload.FromObject(k, now)
			if e.Type == "DELETED" {
				w.Stop()
				return fmt.Errorf("%s was deleted", j.Name())
			}
			pods, _ := workload.PodsOf(ctx, c, &j) // A user may be allowed to see only the job.
			s := workload.StatusOf(ctx, c, &j, pods)
			if shown.Show(workload.StatusLine(&j, &s)); j.Ended || s.State == jobview.Cancelled {
				w.Stop()
				return outcome(&j, &s)
			}
		}
		if ctx.Err() != nil {
			return fmt.Errorf("stopped waiting; %s/%s continues: muster status %[1]s/%[2]s -n %s", k.Name, o.GetName(), o.GetNamespace())
		}
	}
}

func outcome(j *workload.Job, s *jobview.Status) error {
	if s.State == jobview.Cancelled {
		return fmt.Errorf("%s was %s", j.Name(), j.Cancellation())
	}
	if j.Failed {
		return fmt.Errorf("%s has failed: %s", j.Name(), output.FirstLine(s.Message))
	}
	return nil
}
