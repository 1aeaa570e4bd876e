package apiclient

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"mime"
	"net/http"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/spf13/cobra"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	utilnet "k8s.io/apimachinery/pkg/util/net"

	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/internal/fault"
)

// problemType is the media type of problem details (RFC 9457).
const problemType = "application/problem+json"

// Error is an error response from Muster's server. Title describes the problem, and Detail describes the fix.
type Error struct {
	Title  string `json:"title"`
	Status int    `json:"status"`
	Detail string `json:"detail"`
	Wrong  []struct {
		Location string `json:"location"`
		Message  string `json:"message"`
	} `json:"errors"`

	// retryAfter is the delay before a retry, or zero if the request must not be retried.
	retryAfter time.Duration
}

// Error returns the problem and the fix in one line.
func (r *Error) Error() string {
	text := r.Title
	for _, fieldErr := range r.Wrong {
		if !strings.HasSuffix(r.Title, fieldErr.Message) { // The title can repeat it.
			text += "; " + strings.TrimPrefix(fieldErr.Location+": "+fieldErr.Message, ": ")
		}
	}
	if r.Detail != "" {
		separator := "; "
		if first, _ := utf8.DecodeRuneInString(r.Detail); unicode.IsUpper(first) { // The detail is a sentence.
			separator = ". "
		}
		text += separator + strings.TrimSuffix(r.Detail, ".")
	}
	return text
}

// NameTaken replaces the Kubernetes API's error for an existing object with the message of Muster's server.
func NameTaken(err error, noun string, o metav1.Object) error {
	if apierrors.IsAlreadyExists(err) {
		return fmt.Errorf("%s %s already exists in namespace %s. Choose another name", noun, o.GetName(), o.GetNamespace())
	}
	return err
}

// withField converts a response about an invalid field of the request's body to a *fault.Error.
func withField(err error) error {
	if refused, ok := errors.AsType[*Error](err); ok && len(refused.Wrong) > 0 {
		return fault.Invalid(strings.TrimPrefix(refused.Wrong[0].Location, "body."), refused.Wrong[0].Message)
	}
	return err
}

// ReadError reads and closes an error response. If the body is not in the problem details format (RFC 9457), the
// returned error quotes the body.
func ReadError(resp *http.Response) *Error {
	defer func() { _ = resp.Body.Close() }()
	body, err := io.ReadAll(io.LimitReader(resp.Body, maxErrorBytes))
	r := &Error{}
	if !isProblem(resp) || err != nil || json.Unmarshal(body, r) != nil || r.Title == "" {
		r.Title = fmt.Sprintf("the server returned %s: %s", resp.Status, output.FirstLine(string(body)))
		r.Detail = "check that the URL is the full address of Muster's server, and that no proxy intercepts the request"
		if location := resp.Header.Get("Location"); location != "" {
			r.Detail = "use the URL " + output.FirstLine(location)
		}
	}
	if r.Status = resp.StatusCode; r.Status == http.StatusUnauthorized {
		r.Detail = `Sign in with "muster login", or set another token with --token or $` + TokenVariable
	}
	if seconds, err := strconv.Atoi(resp.Header.Get("Retry-After")); err == nil && seconds >= 0 {
		r.retryAfter = min(max(time.Duration(seconds)*time.Second, time.Millisecond), maxRetryDelay)
	}
	return r
}

const (
	maxErrorBytes = 1 << 20
	// maxRetryDelay limits the delay before a retry.
	maxRetryDelay = 10 * time.Second
)

func isProblem(resp *http.Response) bool {
	kind, _, err := mime.ParseMediaType(resp.Header.Get("Content-Type"))
	return err == nil && kind == problemType
}

// statusTransport converts errors from Muster's server to Kubernetes Status objects, so that Kubernetes clients
// recognize the reason and print the fix.
type statusTransport struct{ http.RoundTripper }

// RoundTrip implements http.RoundTripper.
func (a statusTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	resp, err := a.RoundTripper.RoundTrip(request)
	if err != nil || !isProblem(resp) && resp.StatusCode/100 != http.StatusMultipleChoices/100 {
		return resp, err
	}
	apiErr := ReadError(resp)
	if apiErr.Status == http.StatusUnauthorized {
		return nil, apiErr // client-go would replace the message of a 401 response.
	}
	status := metav1.Status{
		TypeMeta: metav1.TypeMeta{APIVersion: "v1", Kind: "Status"}, Status: metav1.StatusFailure,
		Code: int32(apiErr.Status), Reason: reasons[apiErr.Status], Message: apiErr.Error(),
	}
	body, err := json.Marshal(status)
	if err != nil {
		return nil, err
	}
	resp.Header.Set("Content-Type", "application/json")
	resp.Header.Del("Content-Length")
	resp.ContentLength, resp.Body = int64(len(body)), io.NopCloser(bytes.NewReader(body))
	return resp, nil
}

// UnwrapAuthErrors makes a command and its subcommands return the server's original authentication errors, without the
// text that client libraries add.
func UnwrapAuthErrors(cmd *cobra.Command) {
	for _, child := range cmd.Commands() {
		UnwrapAuthErrors(child)
	}
	run := cmd.RunE
	if run == nil {
		return
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		err := run(cmd, args)
		var apiErr *Error
		if errors.As(err, &apiErr) && apiErr.Status == http.StatusUnauthorized {
			return apiErr
		}
		return err
	}
}

// reasons maps HTTP status codes to Kubernetes status reasons.
var reasons = map[int]metav1.StatusReason{
	http.StatusForbidden: metav1.StatusReasonForbidden, http.StatusNotFound: metav1.StatusReasonNotFound,
	http.StatusTooManyRequests: metav1.StatusReasonTooManyRequests, http.StatusServiceUnavailable: metav1.StatusReasonServiceUnavailable,
}

// hintTransport adds a hint to connection errors.
type hintTransport struct {
	http.RoundTripper
	hint string
}

const clusterUnreachableHint = "check that the cluster is running, or select another with --context or --kubeconfig"

// RoundTrip implements http.RoundTripper.
func (r hintTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	resp, err := r.RoundTripper.RoundTrip(request)
	isRetried := request.Method == http.MethodGet && utilnet.IsProbableEOF(err) // client-go does not recognize a wrapped EOF.
	if err != nil && !isRetried && request.Context().Err() == nil {
		return nil, fmt.Errorf("%w; %s", err, r.hint)
	}
	return resp, err
}
