package jobs

import (
	"context"
	"fmt"
	"net/http"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/dynamic"

	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/notebooks-api/problem"
	"muster.sh/muster/notebooks-api/server"
)

// FindServer returns the notebook, service or VM with the ID NAMESPACE.NAME. The client must act as the caller. An object
// that the caller may not see gets the same error as a missing object.
func FindServer(ctx context.Context, objects dynamic.Interface, kind *jobview.Kind, noun, id string) (*unstructured.Unstructured, error) {
	if namespace, name, isValid := server.SplitID(id); isValid {
		o, err := objects.Resource(kind.Resource()).Namespace(namespace).Get(ctx, name, metav1.GetOptions{})
		if !apierrors.IsNotFound(err) && !apierrors.IsForbidden(err) {
			return o, problem.Of(err)
		}
	}
	return nil, problem.New(http.StatusNotFound,
		fmt.Sprintf("%s %.100q does not exist, or you do not have permission to see it", noun, id), "")
}
