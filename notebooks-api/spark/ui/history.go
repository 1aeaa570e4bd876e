package ui

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"
	sparkv1beta2 "github.com/kubeflow/spark-operator/v2/api/v1beta2"
	"k8s.io/apimachinery/pkg/util/cache"
	"k8s.io/apimachinery/pkg/util/validation"

	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/spark/sparkspec"
	"muster.sh/muster/notebooks-api/budget"
	"muster.sh/muster/notebooks-api/problem"
)

// history proxies the Spark history server, which has no access control. For each job, it shows only that job's
// application.
type history struct {
	url       *url.URL
	transport http.RoundTripper
	// namespaces caches the namespace of each application ID.
	namespaces *cache.LRUExpireCache
}

func newHistory(address string) (*history, error) {
	const maxCached, headerTimeout = 10_000, 2 * time.Minute // The history server first reads all events of an application.
	h := &history{transport: &http.Transport{ResponseHeaderTimeout: headerTimeout, IdleConnTimeout: time.Minute},
		namespaces: cache.NewLRUExpireCache(maxCached)}
	if address == "" {
		return h, nil
	}
	at, err := url.Parse(address)
	if err != nil || at.Host == "" || at.Scheme != "http" && at.Scheme != "https" {
		return nil, fmt.Errorf("invalid history server URL %q: use a URL such as http://spark-history:18080", address)
	}
	h.url = at
	return h, nil
}

func (h *history) show(ctx context.Context, job *jobview.Job, base, page string, original *http.Request) (*huma.StreamResponse, error) {
	if h.url == nil {
		return nil, problem.New(http.StatusConflict, "the job has ended, so its driver's UI is no longer available",
			"To see the UI of jobs that have ended, ask an administrator to set historyServer in Muster's chart.")
	}
	id := applicationID(job)
	notFound := problem.New(http.StatusNotFound, "the history server has no record of the job",
		"It shows applications that set spark.eventLog.enabled, about ten seconds after they end.")
	if !isID.MatchString(id) {
		return nil, notFound
	}
	server, err := url.Parse(sparkspec.HistoryServerOf(h.url.String(), job.Object.GetNamespace()))
	if err != nil {
		return nil, err
	}
	namespace, err := h.lookupNamespace(ctx, server, id)
	if err != nil {
		return nil, err
	}
	if namespace != job.Object.GetNamespace() { // An application can claim the ID of another application.
		return nil, notFound
	}
	own := "/history/" + id
	switch {
	case within(page, own), within(page, "/api/v1/applications/"+id), within(page, "/static"):
		return relay(ctx, h.transport, server, base, page, original)
	case strings.TrimSuffix(page, "/") == "/api/v1/applications":
		return nil, problem.New(http.StatusNotFound, "the job has ended, and the history server's list would include other jobs",
			"Request "+base+"/api/v1/applications/"+id+".")
	case within(page, "/api"), within(page, "/history"):
		return nil, notFound
	}
	if page == "/" {
		page = "/jobs/"
	}
	return redirect(base + own + page), nil // The link was made for the driver's UI.
}

// isID matches Spark application IDs, and rejects paths.
var isID = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]*$`)

func within(page, prefix string) bool { return page == prefix || strings.HasPrefix(page, prefix+"/") }

// applicationID returns the Spark application ID of a job.
func applicationID(job *jobview.Job) string {
	if app, ok := job.Object.(*sparkv1beta2.SparkApplication); ok {
		return app.Status.SparkApplicationID
	}
	return job.Kind.LabelOf(job.Object)
}

// lookupNamespace returns the namespace that an application ran in, according to its event log. It returns an empty
// string if there is no log.
func (h *history) lookupNamespace(ctx context.Context, server *url.URL, id string) (string, error) {
	address := server.JoinPath("api/v1/applications", url.PathEscape(id), "environment").String()
	if known, found := h.namespaces.Get(address); found {
		return known.(string), nil
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, address, http.NoBody)
	if err != nil {
		return "", err
	}
	resp, err := h.transport.RoundTrip(request)
	if err != nil {
		return "", unreachable(err)
	}
	defer resp.Body.Close()
	if resp.StatusCode == http.StatusNotFound {
		return "", nil
	}
	var environment struct {
		SparkProperties [][]string `json:"sparkProperties"`
	}
	const maxResponse = 16 << 20
	err = json.NewDecoder(budget.NewJSONReader(ctx, io.LimitReader(resp.Body, maxResponse))).Decode(&environment)
	if err != nil || resp.StatusCode != http.StatusOK {
		return "", unreachable(errors.Join(fmt.Errorf("the history server returned %s", resp.Status), err))
	}
	namespace := "default" // Spark's default
	for _, property := range environment.SparkProperties {
		if len(property) == 2 && property[0] == "spark.kubernetes.namespace" {
			namespace = property[1]
		}
	}
	if len(namespace) > validation.DNS1123LabelMaxLength { // A tenant wrote the value, and the cache would keep it.
		return "", nil
	}
	h.namespaces.Add(address, namespace, time.Hour)
	return namespace, nil
}
