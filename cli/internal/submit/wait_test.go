package submit

import (
	"context"
	"errors"
	"io"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/watch"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/internal/job/jobview"
)

// restartingServer drops each watch, is then unavailable for a time, and finally has the job in the state end.
type restartingServer struct {
	client.WithWatch
	outage time.Duration
	until  time.Time
	end    string
}

func (*restartingServer) Get(context.Context, client.ObjectKey, client.Object, ...client.GetOption) error {
	return nil
}

func (s *restartingServer) Watch(context.Context, client.ObjectList, ...client.ListOption) (watch.Interface, error) {
	s.until = time.Now().Add(s.outage)
	return watch.NewEmptyWatch(), nil
}

func (s *restartingServer) List(_ context.Context, list client.ObjectList, _ ...client.ListOption) error {
	state := s.end
	if s.until.IsZero() {
		state = "RUNNING"
	} else if time.Now().Before(s.until) {
		return syscall.ECONNREFUSED
	}
	if jobs, ok := list.(*unstructured.UnstructuredList); ok && state != "" {
		jobs.Items = append(jobs.Items, *jobview.Spark.Object())
		return unstructured.SetNestedField(jobs.Items[0].Object, state, "status", "applicationState", "state")
	}
	return nil
}

func TestAnOutageIsNeverTakenForAFailedJob(t *testing.T) {
	for _, test := range []struct {
		outage           time.Duration
		end              string
		success, unknown bool
	}{
		{9 * time.Minute, "COMPLETED", true, false}, {time.Minute, "FAILED", false, false},
		{time.Hour, "COMPLETED", false, true}, {time.Minute, "", false, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			conn := &apiclient.Cluster{WithWatch: &restartingServer{outage: test.outage, end: test.end}}
			err := awaitJob(t.Context(), conn, io.Discard, jobview.Spark, jobview.Spark.Object())
			if (err == nil) != test.success || errors.Is(err, ErrUnknownResult) != test.unknown {
				t.Errorf("%+v: got %v", test, err)
			}
		})
	}
}
