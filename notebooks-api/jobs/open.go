package jobs

import (
	"context"
	"strings"

	sparkv1beta2 "github.com/kubeflow/spark-operator/v2/api/v1beta2"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/notebooks-api/problem"
)

// Open returns the current state of a job, if the caller may see it. It is for use by other packages of the server.
func (a *API) Open(ctx context.Context, id string) (*jobview.Job, error) {
	rec, o, err := a.find(ctx, id)
	if err != nil {
		return nil, err
	}
	job := rec.kind.Stored(o)
	return &job, nil
}

// Pods returns the pods of a job, sorted by role, if the caller may list them.
func (a *API) Pods(ctx context.Context, job *jobview.Job) ([]corev1.Pod, error) {
	return a.listPods(ctx, job)
}

// listPods returns the pods of a job that also match the given label selectors. If a member has several pods, the
// newest comes first.
func (a *API) listPods(ctx context.Context, job *jobview.Job, more ...string) ([]corev1.Pod, error) {
	return job.ListPods(func(selector string) ([]corev1.Pod, error) {
		options := metav1.ListOptions{LabelSelector: strings.Join(append([]string{selector}, more...), ",")}
		list, err := a.cluster.CoreV1().Pods(job.Object.GetNamespace()).List(ctx, options)
		if err != nil {
			return nil, problem.Of(err)
		}
		return list.Items, nil
	})
}

// OpenRun is like Open, but also returns a deleted SparkApplication, with only its namespace and application ID.
func (a *API) OpenRun(ctx context.Context, id string) (*jobview.Job, error) {
	if deleted := a.knownDeleted(ctx, id); deleted != nil && deleted.Report != nil {
		app := &sparkv1beta2.SparkApplication{}
		app.Namespace, app.Status.SparkApplicationID = deleted.Namespace, deleted.Report.ApplicationID
		return &jobview.Job{Kind: jobview.Spark, Object: app, Ended: true}, nil
	}
	return a.Open(ctx, id)
}
