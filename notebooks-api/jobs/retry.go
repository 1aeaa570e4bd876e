package jobs

import (
	"context"
	"net/http"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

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
		s.object, err = request.RetryFailed(rec.kind, o)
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
