// Package api tests submitting, monitoring and cancelling jobs over HTTP, and the authorization of each request.
package api

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"

	chart "muster.sh/muster/charts/muster"
	"muster.sh/muster/internal/dev/chartrender"
	"muster.sh/muster/internal/dev/postgrestest"
	"muster.sh/muster/notebooks-api/artifacts"
	"muster.sh/muster/notebooks-api/auth"
	"muster.sh/muster/notebooks-api/auth/authtest"
	"muster.sh/muster/notebooks-api/notebooks"
	"muster.sh/muster/notebooks-api/run"
	"muster.sh/muster/test/testcluster"
)

// fixture is a cluster with two API replicas, and tenants that use only the API.
type fixture struct {
	*testing.T
	*testcluster.Cluster
	ctx      context.Context
	replicas []string
	stops    []func()
	tokens   map[string]string
	// issuer is an OIDC issuer that the cluster does not trust.
	issuer *authtest.Issuer
	server *rest.Config
	// database is shared by all replicas.
	database string
	files    string // the artifact directory of both replicas
	profiles string // the notebook profiles
	bell     *webhookServer
	// sparkConf are the replicas' settings for Livy's clients.
	sparkConf map[string]string
	// templates is the directory of job templates.
	templates string
}

func TestMain(m *testing.M) {
	if os.Getenv(writes) != "" {
		writeMuch()
		return
	}
	if dir := os.Getenv(counterVariable); dir != "" {
		countInPod(dir)
	}
	if lines, err := strconv.Atoi(os.Getenv(linesVariable)); err == nil {
		writeLinesInPod(lines)
		return
	}
	postgrestest.Main(m)
}

// newFixture starts a cluster with two tenants and both replicas.
func newFixture(t *testing.T) *fixture {
	t.Helper()
	webhook := newWebhookServer(t)
	ctx, c := testcluster.Start(t, testcluster.Spec{
		Scheduler: testcluster.Muster, Nodes: 4, Shape: "cpu=4,memory=16Gi", Operators: true, OperatorsConfig: webhook.config(),
	})
	c.PlaySpark(ctx, t)
	s := &fixture{T: t, Cluster: c, ctx: ctx, tokens: map[string]string{}, bell: webhook, database: filepath.Join(t.TempDir(), "history.db"), files: t.TempDir(), profiles: profilesFile(t), templates: t.TempDir()}
	if postgrestest.IsInstalled() {
		s.database = postgrestest.Shared(t).Database(t)
	}
	policy, err := chartrender.Objects("muster", "api: {enabled: true}", "submitted-by")
	if err != nil {
		t.Fatal(err)
	}
	if err := c.Apply(ctx, policy...); err != nil {
		t.Fatal(err)
	}
	s.tenant("a", "edit")
	s.tenant("b", "edit")
	s.outsider("b", "edit")
	s.serve()
	s.serve()
	return s
}

func TestJobsOverHTTP(t *testing.T) {
	s := newFixture(t)
	t.Run("a dry run returns a forecast", s.forecasts)
	t.Run("repeated submissions create one job", s.submits)
	t.Run("a job is watched, suspended, cancelled and retried", s.controlsLifecycle)
	t.Run("dependencies, time limits and notifications work", s.follows)
	t.Run("the failed indexes of an array are retried", s.retriesFailedIndexes)
	t.Run("a job limits its infrastructure retries", s.countsLosses)
	t.Run("jobs of all kinds are listed with pagination", s.lists)
	t.Run("an OIDC user gets the permissions of their group", s.servesOutsiders)
	t.Run("deleted jobs and their usage stay in the history", s.remembers)
	t.Run("existing and deleted jobs are searched, sorted and counted", s.searches)
	t.Run("a deleted application keeps its run", s.remembersRun)
	t.Run("a tenant cannot bill another user or queue", s.billsTheRightParty)
	t.Run("a change is stored before it is acknowledged", s.auditsBeforeResponding)
	t.Run("schedules are created, updated, run and awaited", s.schedules)
	t.Run("notebooks wait, start, stop and restart", s.runsNotebooks)
	t.Run("Livy clients run batches", s.servesLivy)
	t.Run("callers learn their permissions and namespaces", s.reportsPermissions)
	t.Run("a job has details, ports and a timeline", s.describesWorkloads)
	t.Run("no route exposes another tenant's jobs", s.separates)
	t.Run("responses match the OpenAPI description", s.answersAsDescribed)
	t.Run("a cancelled run that blocks its CronJob ends", s.endsCancelledRuns)
	t.Run("jobs with the same GPU share use one template", s.sharesGPUs)
	s.RequireNoFault(t, 0)
}

// tenant creates a namespace and a service account that has the given role in it.
func (s *fixture) tenant(name, role string) {
	s.Helper()
	core, rights := s.Client().CoreV1(), s.Client().RbacV1()
	_, err := core.Namespaces().Create(s.ctx, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: name}}, metav1.CreateOptions{})
	if err == nil {
		_, err = core.ServiceAccounts(name).Create(s.ctx, &corev1.ServiceAccount{ObjectMeta: metav1.ObjectMeta{Name: "user"}}, metav1.CreateOptions{})
	}
	if err == nil {
		_, err = rights.RoleBindings(name).Create(s.ctx, &rbacv1.RoleBinding{
			ObjectMeta: metav1.ObjectMeta{Name: "user"}, RoleRef: rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: role},
			Subjects: []rbacv1.Subject{{Kind: rbacv1.ServiceAccountKind, Namespace: name, Name: "user"}},
		}, metav1.CreateOptions{})
	}
	if err != nil {
		s.Fatal(err)
	}
	token, err := core.ServiceAccounts(name).CreateToken(s.ctx, "user", &authenticationv1.TokenRequest{}, metav1.CreateOptions{})
	if err != nil {
		s.Fatal(err)
	}
	s.tokens[name] = token.Status.Token
}

// serve starts a replica with only the chart's permissions.
func (s *fixture) serve() {
	s.Helper()
	if s.server == nil {
		group := rbacv1.PolicyRule{APIGroups: []string{""}, Resources: []string{"groups"}, ResourceNames: []string{outside}, Verbs: []string{"impersonate"}}
		s.server = s.allowed("muster-api", append(chart.Rules("api-cluster", "api-impersonation"), group))
	}
	on, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		s.Fatal(err)
	}
	s.replicas, s.stops = append(s.replicas, "http://"+on.Addr().String()), append(s.stops, s.run(on))
}

// run runs a replica until it is stopped, or the test ends.
func (s *fixture) run(on net.Listener) (stop func()) {
	var oidc auth.OIDC
	if s.issuer != nil {
		oidc = auth.OIDC{IssuerURL: s.issuer.URL, ClientID: s.issuer.ClientID, UsernamePrefix: "oidc:", GroupsClaim: "groups", GroupsPrefix: "oidc:", Groups: []string{outside}}
	}
	ctx, end := context.WithCancel(s.ctx)
	ended := make(chan error, 1)
	go func() {
		ended <- run.Run(ctx, s.server, on, nil, run.Options{
			SparkConf: s.sparkConf,
			OIDC:      oidc, SchedulerName: testcluster.Muster, Requests: 1000, Burst: 1000, Streams: 100, Database: s.database, Patience: 5 * time.Second,
			Artifacts: artifacts.Options{Bucket: s.files, Address: "http://" + on.Addr().String(), MaxSize: 1 << 20, Quota: 1 << 20, Life: time.Hour},
			Notebooks: notebooks.Options{Profiles: s.profiles},
			Templates: s.templates,
			Log:       slog.New(slog.NewTextHandler(s.Output(), nil)),
		})
	}()
	stop = sync.OnceFunc(func() {
		end()
		if err := <-ended; err != nil {
			s.Error(err)
		}
	})
	s.Cleanup(stop)
	return stop
}

// restart replaces the first replica with a new instance that has no in-memory state.
func (s *fixture) restart() {
	s.stops[0]()
	on, err := net.Listen("tcp", strings.TrimPrefix(s.replicas[0], "http://"))
	if err != nil {
		s.Error(err)
		return
	}
	s.stops[0] = s.run(on)
}

// request is a tenant's request. By default it goes to the first replica.
type request struct {
	by, method, path, body string
	header                 map[string]string
	replica                int
}

// apiResponse is the result of a request.
type apiResponse struct {
	status int
	header http.Header
	body   string
}

func (s *fixture) send(r request) apiResponse {
	s.Helper()
	response := s.open(s.ctx, r)
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil {
		s.Fatal(err)
	}
	return apiResponse{response.StatusCode, response.Header, string(body)}
}

func (s *fixture) open(ctx context.Context, r request) *http.Response {
	s.Helper()
	if r.method == "" {
		r.method = http.MethodGet
	}
	sent, err := http.NewRequestWithContext(ctx, r.method, s.replicas[r.replica]+r.path, strings.NewReader(r.body))
	if err != nil {
		s.Fatal(err)
	}
	sent.Header.Set("Authorization", "Bearer "+s.tokens[r.by])
	for name, value := range r.header {
		sent.Header.Set(name, value)
	}
	response, err := http.DefaultClient.Do(sent)
	if err != nil {
		s.Fatal(err)
	}
	return response
}

// job has the fields of a job response that the tests check.
type job struct {
	ID, Kind, Namespace, Name, Queue, User, State, Reason, Message, RetryOf string
	Forecast                                                                *struct {
		Starts                bool
		Place                 int
		Start, Queue, Unknown string
		Verdict               *struct{ Code, Summary string }
	}
	Indexes *struct {
		Succeeded        int
		SucceededIndexes string
	}
	Warnings []string
}

func (a apiResponse) job(t *testing.T, status int) job {
	t.Helper()
	return read[job](t, a, status)
}

func read[T any](t *testing.T, a apiResponse, status int) T {
	t.Helper()
	var into T
	if err := json.Unmarshal([]byte(a.body), &into); err != nil || a.status != status {
		t.Fatalf("got status %d, want %d: %s (%v)", a.status, status, a.body, err)
	}
	return into
}

// example returns the manifest from the documentation, with the given name.
func example(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile("../../../docs/examples/job.json")
	if err != nil {
		t.Fatal(err)
	}
	return string(bytes.Replace(text, []byte(`"hello"`), fmt.Appendf(nil, "%q", name), 1))
}
