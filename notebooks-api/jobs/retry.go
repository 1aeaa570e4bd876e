package jobs

import (
	"context"
	"net/http"
	"strconv"

	batchv1 "k8s.io/api/batch/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/utils/ptr"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/job/request"
	"muster.sh/muster/notebooks-api/problem"
)

// RetryRequest names a job to run again.
type RetryRequest struct {
	One
	Key    string `header:"Idempotency-Key" maxLength:"255" pattern:"^[!-~]*$" doc:"A unique value for each retry, such as a UUID. Repeating a request with the same key does not create another job."`
	Failed bool   `query:"failedOnly" doc:"For an array job, run only the indexes that have not succeeded. Each pod keeps its index."`
}

func (a *API) retryJob(ctx context.Context, r *RetryRequest) (*JobResponse, error) {
	rec, o, err := a.find(ctx, r.ID)
	if err != nil {
		return nil, err
	}
	job := rec.kind.Stored(o)
	if err := request.CheckRetry(&job); err != nil {
		return nil, problem.New(http.StatusConflict, err.Error(), "Only a job that has ended can be retried. POST …:run starts a schedule.")
	}
	s, fields := &submission{kind: rec.kind}, map[string]any{"retry": rec.job.ID}
	if r.Failed { // The succeeded indexes are valid only for the job's own spec.
		fields["failedOnly"] = true
		if s, err = newRetry(rec.kind, o); err == nil {
			err = s.skipSucceeded(&job)
		}
	} else {
		s.object, err = request.Retry(ctx, callerObjects{a.objects}, rec.kind, o)
	}
	if err != nil {
		return nil, problem.Of(err)
	}
	if s.key = r.Key; s.key != "" {
		s.digest = requestDigest(fields, "", SubmitOptions{})
	}
	return a.create(ctx, s)
}

// newRetry returns a submission that runs a copy of the job o under a generated name.
func newRetry(kind *jobview.Kind, o *unstructured.Unstructured) (*submission, error) {
	retry, err := request.Copy(kind, o)
	return &submission{kind: kind, object: retry}, problem.Of(err)
}

// skipSucceeded makes a retried array job skip the indexes that have succeeded. The job is created in the suspended
// state, and Muster's operators resume the job.
func (s *submission) skipSucceeded(before *jobview.Job) error {
	old, ok := before.Object.(*batchv1.Job)
	if !ok || before.Indexes == nil {
		return problem.New(http.StatusConflict, "failedOnly requires an array job", "Omit failedOnly to run the whole job again.")
	}
	left := before.Indexes.Total - before.Indexes.Succeeded
	switch {
	case left == 0:
		return problem.New(http.StatusConflict, "all indexes of the array job have succeeded", "Omit failedOnly to run the whole job again.")
	case before.Indexes.Succeeded == 0:
		return nil
	}
	annotations := s.object.GetAnnotations()
	annotations[v1alpha1.SucceededIndexesAnnotation] = before.Indexes.SucceededOnes
	s.object.SetAnnotations(annotations)
	fields := s.object.Object
	_ = unstructured.SetNestedField(fields, true, "spec", "suspend") // These paths contain only maps, so setting them cannot fail.
	_ = unstructured.SetNestedField(fields, min(int64(left), int64(ptr.Deref(old.Spec.Parallelism, 1))), "spec", "parallelism")
	members := []string{"spec", "template", "metadata", "annotations", v1alpha1.GangMembersAnnotation}
	text, _, _ := unstructured.NestedString(fields, members...)
	if n, err := strconv.Atoi(text); err == nil && n > left { // The gang size must not exceed the number of remaining indexes.
		_ = unstructured.SetNestedField(fields, strconv.Itoa(left), members...)
	}
	return nil
}
