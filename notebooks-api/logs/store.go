// Package logs connects package joblog to the HTTP API. It provides the client of the log store, and the responses that
// stream a log. Package jobs finds the workload and authorizes the caller.
package logs

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"muster.sh/muster/internal/job/joblog"
	"muster.sh/muster/internal/pod/logrow"
	"muster.sh/muster/notebooks-api/budget"
	"muster.sh/muster/notebooks-api/problem"
)

// Store is a client of a VictoriaLogs instance that holds the logs of all pods, including deleted pods.
//
// Only this server queries the store. Each query is restricted to one namespace, for which the caller has been
// authorized. The restriction uses the stream fields, which the collector sets, because a tenant's program could forge
// other fields in earlier releases.
type Store struct {
	url      string
	client   *http.Client
	watchdog watchdog
}

// NewStore returns a client for the store at a URL.
func NewStore(address string) (*Store, error) {
	u, err := url.Parse(address)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" {
		return nil, fmt.Errorf("invalid --log-store %q: use the URL of VictoriaLogs, such as http://muster-logs:9428", address)
	}
	transport := http.DefaultTransport.(*http.Transport).Clone()
	transport.DialContext = (&net.Dialer{Timeout: dialTimeout}).DialContext
	s := &Store{url: strings.TrimRight(u.String(), "/"), client: &http.Client{Transport: transport}}
	s.watchdog = watchdog{probe: s.probe, frozen: make(chan struct{})}
	return s, nil
}

// probe sends a request that does not wait in the store's queue of queries, and accepts any status. Unlike /health, the
// path is one that a proxy in front of the store forwards.
func (s *Store) probe(ctx context.Context) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, s.url+"/select/buildinfo", http.NoBody)
	if err != nil {
		return err
	}
	resp, err := s.client.Do(request)
	if err != nil {
		return err
	}
	return resp.Body.Close()
}

// dialTimeout limits connecting to the store. If the store's node is down, logs from other sources are delayed by this
// long.
const dialTimeout = 3 * time.Second

// containerIDField identifies a run in the rows of earlier releases, which have no pod UID and no restart count.
const containerIDField = logrow.RunPrefix + "container_id"

// oneNamespace is a filter that omits streams with two namespaces. In earlier releases, a JSON line with the name of a
// stream field added a second value to its stream. Such a line would otherwise appear in the log of another tenant.
const oneNamespace = `| copy _stream as kubernetes.stream | filter !kubernetes.stream:~"pod_namespace=.*pod_namespace="`

// maxRuns limits the number of container runs of a workload.
const maxRuns = 20_000

// Runs implements joblog.Store.
func (s *Store) Runs(ctx context.Context, namespace, label, value string, since time.Time) ([]joblog.StoredRun, error) {
	runFields := []string{
		logrow.PodField, logrow.ContainerField, containerIDField, logrow.UIDField, logrow.CreatedField, logrow.RestartsField,
	}
	query := fmt.Sprintf(`{%q=%q} %q:=%q %s | stats by (%s) min(_time) first, max(_time) last, count() lines, row_any(%s*) labels`+
		` | sort by (last desc) limit %d`,
		logrow.NamespaceField, namespace, logrow.LabelPrefix+label, value, oneNamespace, strings.Join(runFields, ", "),
		logrow.LabelPrefix, maxRuns)
	var runs []joblog.StoredRun
	err := s.query(ctx, namespace, query, since, time.Time{}, func(row map[string]string) error {
		run := joblog.StoredRun{Pod: row[logrow.PodField], Container: row[logrow.ContainerField], Labels: map[string]string{}}
		var labels map[string]string
		var errs [4]error
		run.First, errs[0] = time.Parse(time.RFC3339Nano, row["first"])
		run.Last, errs[1] = time.Parse(time.RFC3339Nano, row["last"])
		run.Lines, errs[2] = strconv.ParseInt(row["lines"], 10, 64)
		errs[3] = json.Unmarshal([]byte(row["labels"]), &labels)
		for name, value := range labels {
			run.Labels[strings.TrimPrefix(name, logrow.LabelPrefix)] = value
		}
		run.Restarts, _ = strconv.ParseInt(row[logrow.RestartsField], 10, 64) // Lines of an earlier release can lack the count.
		var missing error
		if run.Created, missing = time.Parse(time.RFC3339, row[logrow.CreatedField]); missing != nil {
			run.Created, run.LastLegacy = run.First, run.Last
		}
		runs = append(runs, run)
		return errors.Join(errors.Join(errs[:]...), budget.From(ctx).Take(2*int64(len(row["labels"]))))
	})
	return runs, err
}

// Newest implements joblog.Store.
func (s *Store) Newest(ctx context.Context, q joblog.Search) (newest time.Time, err error) {
	if !q.Since.Before(q.Until) {
		return newest, nil
	}
	err = s.query(ctx, q.Namespace, streamFilter(&q)+" | stats max(_time) last", q.Since, q.Until, func(row map[string]string) (err error) {
		if row["last"] != "" {
			newest, err = time.Parse(time.RFC3339Nano, row["last"])
		}
		return err
	})
	return newest, err
}

func streamFilter(q *joblog.Search) string {
	filter := fmt.Sprintf("{%q=%q,%q=%q,%q=%q}",
		logrow.NamespaceField, q.Namespace, logrow.PodField, q.Pod, logrow.ContainerField, q.Container)
	if q.Run != nil {
		filter += fmt.Sprintf(` %q:="%d"`, logrow.RestartsField, *q.Run)
	}
	return filter + " " + oneNamespace
}

// errEnough stops a query before its last row.
var errEnough = errors.New("enough rows")

// query runs a LogsQL query in one namespace, and calls each for every row. The time until is exclusive, and may be zero.
func (s *Store) query(ctx context.Context, namespace, query string, since, until time.Time, each func(map[string]string) error) error {
	const timeout = time.Minute
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	ctx, stop := s.watchdog.guard(ctx)
	defer stop()
	form := url.Values{
		"query":                {query},
		"extra_stream_filters": {fmt.Sprintf("{%q:%q}", logrow.NamespaceField, namespace)}, // This parameter takes JSON.
		"start":                {since.UTC().Format(time.RFC3339Nano)},
	}
	if !until.IsZero() {
		form.Set("end", until.UTC().Format(time.RFC3339Nano))
	}
	body, err := s.post(ctx, form)
	if err == nil {
		defer func() { _ = body.Close() }() // It was only read.
		err = readRows(ctx, body, each)
	}
	switch {
	case err == nil, errors.Is(err, errEnough):
		return nil
	case budget.IsExceeded(err):
		return err
	}
	return problem.Later(http.StatusServiceUnavailable, time.Second, "the log store is unavailable",
		"Try again. If the error persists, contact an administrator.").Because(err)
}

func (s *Store) post(ctx context.Context, form url.Values) (io.ReadCloser, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, s.url+"/select/logsql/query", strings.NewReader(form.Encode()))
	if err != nil {
		return nil, err
	}
	request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	resp, err := s.client.Do(request)
	if err != nil {
		return nil, err
	}
	if resp.StatusCode != http.StatusOK {
		defer func() { _ = resp.Body.Close() }() // It was only read.
		const maxError = 500
		message, _ := io.ReadAll(io.LimitReader(resp.Body, maxError)) // The status is enough if the body cannot be read.
		return nil, fmt.Errorf("the log store returned %s: %s", resp.Status, strings.TrimSpace(string(message)))
	}
	return resp.Body, nil
}

// maxLine limits the encoded size of a line. VictoriaLogs accepts up to 2 MiB, and JSON escaping can take six bytes per
// character.
const maxLine = 16 << 20

// readRows calls each for every row of a response. The row is valid only during the call.
func readRows(ctx context.Context, from io.Reader, each func(map[string]string) error) error {
	reader := budget.NewJSONReader(ctx, from)
	defer reader.Release()
	in, row := bufio.NewScanner(reader), map[string]string{}
	in.Buffer(make([]byte, 16<<10), maxLine)
	for in.Scan() {
		if err := in.Err(); err != nil { // The scanner also returns the incomplete line before an error.
			return err
		}
		clear(row)
		if err := json.Unmarshal(in.Bytes(), &row); err != nil {
			return fmt.Errorf("cannot decode a line from the log store: %w", err)
		}
		if err := each(row); err != nil {
			return err
		}
		reader.Release()
	}
	return in.Err()
}
