// Package apistatus creates errors with an HTTP status code, for functions that the CLI and the HTTP API share. The CLI
// prints the error's message, and the HTTP API also responds with the status code. Both use Describe for
// the errors of the Kubernetes API.
package apistatus

import (
	"fmt"
	"net/http"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Invalid returns an error with status 400 and the message of err.
func Invalid(err error) error { return apierrors.NewBadRequest(err.Error()) }

// Conflict returns an error with status 409 for an operation that the state of an object does not allow. The error's
// status reason differs from the reason of an update conflict, so retry.RetryOnConflict does not repeat the operation.
func Conflict(format string, args ...any) error {
	return &apierrors.StatusError{ErrStatus: metav1.Status{
		Status: metav1.StatusFailure, Code: http.StatusConflict, Reason: metav1.StatusReasonInvalid, Message: fmt.Sprintf(format, args...),
	}}
}
