// Package problem says why a request has no answer, as application/problem+json (RFC 9457): the
// title what is wrong, the detail how to mend it. The scheduler's own API does the same.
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
)

// Problem is why there is no answer.
type Problem struct {
	Title  string `json:"title" doc:"What is wrong."`
	Status int    `json:"status" doc:"The HTTP status."`
	Detail string `json:"detail,omitempty" doc:"How to mend it."`
	Wrong  []At   `json:"errors,omitempty" doc:"Each part of the request that is wrong."`

	retryAfter time.Duration
	cause      error
}

// At is what is wrong in one place of a request.
type At struct {
	Location string `json:"location,omitempty" example:"query.limit" doc:"Where."`
	Message  string `json:"message" doc:"What is wrong there."`
}

// Statuses adds to those with which an operation refuses requests what any may answer with: a name in them may be
// none, the caller unknown or in a hurry, and the cluster busy or away.
func Statuses(its ...int) []int { return append(its, 400, 401, 422, 429, 502, 503) }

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

// Later is New for what will do in some time.
func Later(status int, after time.Duration, title, detail string) *Problem {
	p := New(status, title, detail)
	p.retryAfter = after
	return p
}

// Because has the server's log tell the cause.
func (p *Problem) Because(cause error) *Problem {
	p.cause = cause
	return p
}

// Cause is what the server's log tells of the problem, and the caller needn't know. It may be nil.
func (p *Problem) Cause() error { return p.cause }

// Error says the problem in one sentence.
func (p *Problem) Error() string {
	if p.Detail == "" {
		return p.Title
	}
	return p.Title + ": " + p.Detail
}

// GetStatus is the HTTP status.
func (p *Problem) GetStatus() int { return p.Status }

// ContentType is that of problems.
func (p *Problem) ContentType(string) string { return "application/problem+json" }

// GetHeaders are those that belong to the answer.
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

// OfFramework is what the framework finds wrong with a request before anybody else sees it.
func OfFramework(status int, message string, errs ...error) huma.StatusError {
	p := New(status, message, "/docs describes each request.")
	if status >= http.StatusInternalServerError {
		p.cause = errors.Join(errs...)
	}
	for _, err := range errs[:min(len(errs), maxErrors)] {
		var at huma.ErrorDetailer
		if errors.As(err, &at) {
			detail := at.ErrorDetail()
			p.Wrong = append(p.Wrong, At{Location: shorten(detail.Location), Message: shorten(detail.Message)})
		} else if err != nil && status < http.StatusInternalServerError {
			p.Wrong = append(p.Wrong, At{Message: shorten(err.Error())})
		}
	}
	switch {
	case status >= http.StatusInternalServerError:
		p.Title, p.Detail = "the server has failed", "Try again; if it stays, tell an administrator, who finds the request in the server's log."
	case len(p.Wrong) > 0:
		p.Title = shorten("the request is not valid: " + strings.TrimSpace(p.Wrong[0].Location+" "+p.Wrong[0].Message))
		p.Detail = "Correct what errors lists; /docs describes each request."
	}
	return p
}

// Of makes a problem of an error of the API server or of the scheduler. What says who may do what
// is passed on as it is: the caller has asked with his own rights.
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
		return ofScheduler(scheduler)
	case isNoName(err):
		return New(http.StatusBadRequest, err.Error(), "Correct the name.")
	case !errors.As(err, &status):
		return Broken("the cluster doesn't answer", err)
	}
	code, message := int(status.Status().Code), status.Status().Message
	switch {
	case apierrors.IsUnauthorized(err):
		return Unauthorized("the cluster doesn't accept the token")
	case apierrors.IsForbidden(err):
		return New(code, message, "Ask an administrator of the namespace for the right, such as by Kubernetes' role edit or view.")
	case apierrors.IsTooManyRequests(err), apierrors.IsServerTimeout(err), apierrors.IsTimeout(err), apierrors.IsServiceUnavailable(err):
		return Later(http.StatusServiceUnavailable, time.Second, "the cluster is busy: "+message, "Try again.")
	case code >= http.StatusInternalServerError || code < http.StatusBadRequest:
		return Later(http.StatusBadGateway, time.Second, "the cluster has failed: "+message, "Try again; if it stays, tell an administrator.")
	}
	return New(code, message, "")
}

// isNoName says whether a client of the API server has not asked it, because a name can't be part of a path. It has no
// type for such errors.
func isNoName(err error) bool {
	return strings.HasPrefix(err.Error(), "invalid namespace ") || strings.HasPrefix(err.Error(), "invalid resource name ") || err.Error() == "name is required"
}

// ofScheduler has the cure where this API has it: the scheduler's errors come in one sentence.
func ofScheduler(p *explainv1.Problem) error {
	status := p.Status
	if status < http.StatusBadRequest {
		status = http.StatusBadGateway
	}
	title, cure, _ := strings.Cut(p.Title, "; ")
	if p.Detail != "" {
		title, cure = p.Title, p.Detail
	}
	if len(p.Choices) > 0 {
		cure = fmt.Sprintf("%s It means one of %s.", cure, strings.Join(p.Choices, ", "))
	}
	if status == http.StatusTooManyRequests || status == http.StatusServiceUnavailable {
		return Later(status, time.Second, title, cure)
	}
	return New(status, title, strings.TrimSpace(cure))
}

// Unauthorized says that nobody knows who asks.
func Unauthorized(title string) *Problem {
	return New(http.StatusUnauthorized, title,
		`Send the header "Authorization: Bearer TOKEN" with a token of the cluster, such as "kubectl create token NAME" prints.`)
}

// Broken says that something doesn't answer that the server needs. The log has the cause, which may
// have addresses.
func Broken(title string, cause error) *Problem {
	p := Later(http.StatusServiceUnavailable, time.Second, title, "Try again; if it stays, tell an administrator.")
	p.cause = cause
	return p
}
