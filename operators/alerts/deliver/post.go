package deliver

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	config "muster.sh/muster/api/config/v1alpha1"
)

func newPoster(*config.AlertEndpoint, func(*linkedMessage) any, func(int, []byte) error) (sendFunc, error) {
	return func(context.Context, string, *linkedMessage) error {
		return errors.New("HTTP channels are not available yet")
	}, nil
}

func checkStatus(status int, _ []byte) error { return statusError(status, http.StatusText(status)) }

// statusError returns the error for an HTTP status, or nil if the status means success.
func statusError(status int, reason string) error {
	err := fmt.Errorf("the server returned status %d (%s)", status, reason)
	switch {
	case status/100 == 2:
		return nil
	case status >= 500 || status == http.StatusRequestTimeout || status == http.StatusTooManyRequests:
		return err
	}
	return permanentError{err}
}
