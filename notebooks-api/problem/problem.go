// Package problem defines error responses in the format application/problem+json (RFC 9457). The title states the
// error, and the detail explains how to fix it. The scheduler's API uses the same format.
package problem

import (
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	explainv1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/internal/kube/apistatus"
)

// Problem is an error response.
type Problem struct {
	Title  string       `json:"title" doc:"A description of the error."`
	Status int          `json:"status" doc:"The HTTP status code."`
	Detail string       `json:"detail,omitempty" doc:"Advice on how to fix the error."`
	Code   string       `json:"code,omitempty" example:"MetricsUnavailable" doc:"Identifies the error, if the status alone does not."`
	Wrong  []FieldError `json:"errors,omitempty" doc:"The invalid parts of the request."`

	retryAfter time.Duration
	cause      error
}

// FieldError describes one invalid part of a request.
type FieldError struct {
	Location string `json:"location,omitempty" example:"query.limit" doc:"The location of the invalid value in the request."`
	Message  string `json:"message" doc:"A description of the error at this location."`
}

// Statuses returns an operation's own error statuses together with the statuses that any operation can return: for an
// invalid request, an unauthenticated or rate-limited caller, and a busy or unavailable cluster.
func Statuses(statuses ...int) []int { return append(statuses, 400, 401, 422, 429, 502, 503) }

const (
	// maxText is the maximum length of each text in a problem, in bytes. Texts often quote parts of the request.
	maxText = 4 << 10
	// maxErrors is the maximum number of invalid parts that a problem lists.
	maxErrors = 20
)

// shorten removes the middle of a long text. The beginning usually names the field, and the end gives the reason.
func shorten(text string) string {
	const gap = "…"
	if len(text) <= maxText {
		return text
	}
	half := (maxText - len(gap)) / 2
	return strings.ToValidUTF8(text[:half]+gap+text[len(text)-half:], "")
}

// New returns a problem whose title is the cause and whose detail is the fix. It shortens long texts.
func New(status int, title, detail string) *Problem {
	return &Problem{Status: status, Title: shorten(title), Detail: shorten(detail)}
}

// Later is like New, but also sets the Retry-After header.
func Later(status int, after time.Duration, title, detail string) *Problem {
	p := New(status, title, detail)
	p.retryAfter = after
	return p
}

// Because attaches a cause for the server's log, and returns p.
func (p *Problem) Because(cause error) *Problem {
	p.cause = cause
	return p
}

// WithCode sets the code that programs read, and returns p.
func (p *Problem) WithCode(code string) *Problem {
	p.Code = code
	return p
}

// Cause returns the underlying error, which is logged but not sent to the caller. It may be nil.
func (p *Problem) Cause() error { return p.cause }

// Error returns the title and the detail.
func (p *Problem) Error() string {
	if p.Detail == "" {
		return p.Title
	}
	return p.Title + ": " + p.Detail
}

// GetStatus returns the HTTP status.
func (p *Problem) GetStatus() int { return p.Status }

// ContentType returns the media type of problems.
func (p *Problem) ContentType(string) string { return "application/problem+json" }

// GetHeaders returns the response headers for the problem.
func (p *Problem) GetHeaders() http.Header {
	h := http.Header{}
	if p.Status == http.StatusUnauthorized {
		h.Set("WWW-Authenticate", "Bearer")
	}
	if p.retryAfter > 0 {
		h.Set("Retry-After", strconv.Itoa(max(1, int(p.retryAfter.Seconds()))))
	}
	return h
}

// FromHuma converts an error that huma reports, such as a validation failure, to a problem.
func FromHuma(status int, message string, errs ...error) huma.StatusError {
	p := New(status, message, "See /docs for a description of each request.")
	if status >= http.StatusInternalServerError {
		p.cause = errors.Join(errs...)
	}
	for _, err := range errs[:min(len(errs), maxErrors)] {
		var detailer huma.ErrorDetailer
		if errors.As(err, &detailer) {
			detail := detailer.ErrorDetail()
			p.Wrong = append(p.Wrong, FieldError{Location: shorten(detail.Location), Message: shorten(detail.Message)})
		} else if err != nil && status < http.StatusInternalServerError {
			p.Wrong = append(p.Wrong, FieldError{Message: shorten(err.Error())})
		}
	}
	switch {
	case status >= http.StatusInternalServerError:
		p.Title, p.Detail = "internal server error", "Try again. If the error persists, ask an administrator to look up the request in the "+
			"server's log."
	case len(p.Wrong) > 0:
		p.Title = shorten("the request is not valid: " + strings.TrimSpace(p.Wrong[0].Location+" "+p.Wrong[0].Message))
		p.Detail = "Correct the invalid fields. The page /docs of the server describes each request."
	}
	return p
}

// Of converts an error of the API server or the scheduler to a problem. Authorization messages are passed on unchanged,
// because the request was made with the caller's own permissions.
func Of(err error) error {
	var own *Problem
	var scheduler *explainv1.Problem
	var status apierrors.APIStatus
	switch {
	case err == nil:
		return nil
	case errors.As(err, &own):
		return own
	case errors.As(err, &scheduler):
		return fromScheduler(scheduler)
	case isInvalidName(err):
		return New(http.StatusBadRequest, err.Error(), "Correct the name.")
	case !errors.As(err, &status):
		return Broken("the cluster is unreachable", err)
	}
	code, message := int(status.Status().Code), apistatus.Describe(&apierrors.StatusError{ErrStatus: status.Status()})
	switch {
	case apierrors.IsUnauthorized(err):
		return Unauthorized("the cluster rejected the token")
	case apierrors.IsForbidden(err):
		return New(code, message, apistatus.AskForPermission)
	case apierrors.IsTooManyRequests(err), apierrors.IsServerTimeout(err), apierrors.IsTimeout(err), apierrors.IsServiceUnavailable(err):
		return Later(http.StatusServiceUnavailable, time.Second, "the cluster is busy: "+message, "Try again.")
	case code >= http.StatusInternalServerError || code < http.StatusBadRequest:
		return Later(http.StatusBadGateway, time.Second, "the cluster returned an error: "+message,
			"Try again. If the error persists, contact an administrator.")
	}
	return New(code, message, "")
}

// isInvalidName reports whether client-go rejected a request because a name cannot be part of a path. client-go has no
// type for these errors.
func isInvalidName(err error) bool {
	return strings.HasPrefix(err.Error(), "invalid namespace ") || strings.HasPrefix(err.Error(), "invalid resource name ") ||
		err.Error() == "name is required"
}

// fromScheduler converts an error of the scheduler. If the error has no detail, the fix is the part of its title after
// the semicolon.
func fromScheduler(p *explainv1.Problem) error {
	status := p.Status
	if status < http.StatusBadRequest {
		status = http.StatusBadGateway
	}
	title, fix, _ := strings.Cut(p.Title, "; ")
	if p.Detail != "" {
		title, fix = p.Title, p.Detail
	}
	if len(p.Choices) > 0 {
		fix = fmt.Sprintf("%s The name matches %s.", fix, strings.Join(p.Choices, ", "))
	}
	if status == http.StatusTooManyRequests || status == http.StatusServiceUnavailable {
		return Later(status, time.Second, title, fix)
	}
	return New(status, title, strings.TrimSpace(fix))
}

// Unauthorized returns a problem with status 401.
func Unauthorized(title string) *Problem {
	return New(http.StatusUnauthorized, title,
		`Send the header "Authorization: Bearer TOKEN" with a Kubernetes token, for example from "kubectl create token NAME".`)
}

// Broken returns a problem for an unavailable dependency. The cause is only logged, because it may contain internal
// addresses.
func Broken(title string, cause error) *Problem {
	p := Later(http.StatusServiceUnavailable, time.Second, title, "Try again. If the error persists, contact an administrator.")
	p.cause = cause
	return p
}
