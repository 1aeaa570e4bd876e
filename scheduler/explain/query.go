package explain

import (
	"encoding/base64"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	v1 "muster.sh/muster/api/explain/v1"
)

const (
	defaultPageSize = 100
	maxPageSize     = 500
)

// query holds the query parameters of a request.
type query struct {
	url.Values
	// after is the last name on the previous page, and limit is the page size.
	after string
	limit int
}

// readQuery parses the query parameters of a request. It rejects unknown parameters, so that a misspelled filter does
// not silently return everything.
func readQuery(r *http.Request, known ...string) (query, error) {
	q := query{Values: r.URL.Query(), limit: defaultPageSize}
	for name, values := range q.Values {
		if !slices.Contains(known, name) {
			return q, invalid("unknown parameter %s; supported parameters: %s", name, strings.Join(known, ", "))
		}
		if len(values) > 1 {
			return q, invalid("parameter %s is specified %d times; specify it only once", name, len(values))
		}
	}
	if text := q.Get("limit"); text != "" {
		n, err := strconv.Atoi(text)
		if err != nil || n < 1 {
			return q, invalid("limit=%.20s is not a positive integer", text)
		}
		q.limit = min(n, maxPageSize)
	}
	after, err := base64.RawURLEncoding.DecodeString(q.Get("continue"))
	if err != nil {
		return q, invalid("continue is not a token from a previous page; repeat the request without continue")
	}
	q.after = string(after)
	return q, nil
}

// token returns the continue token for the page that follows the given name.
func token(last string) string { return base64.RawURLEncoding.EncodeToString([]byte(last)) }

func invalid(format string, args ...any) *v1.Problem {
	return &v1.Problem{Title: "invalid request", Status: http.StatusBadRequest, Detail: fmt.Sprintf(format, args...)}
}
