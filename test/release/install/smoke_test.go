package install

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http/httptest"
	"net/http/httputil"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	"k8s.io/apimachinery/pkg/util/wait"

	"muster.sh/muster/internal/demo"
	"muster.sh/muster/internal/dev/sparkdist"
	"muster.sh/muster/internal/dev/sparksubmit"
	"muster.sh/muster/test/testcluster"
)

// team is a namespace with a queue, and a member who has only the role edit in it.
const team = `
apiVersion: scheduling.volcano.sh/v1beta1
kind: Queue
metadata: {name: analytics}
spec: {capability: {cpu: 4}}
---
apiVersion: v1
kind: Namespace
metadata: {name: team, labels: {muster.sh/queue: analytics}}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: member, namespace: team}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: member, namespace: team}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: edit}
subjects: [{kind: ServiceAccount, name: member, namespace: team}]
`

const flightsApplication = `
apiVersion: sparkoperator.k8s.io/v1beta2
kind: SparkApplication
metadata: {name: flights}
spec:
  type: Python
  mode: cluster
  sparkVersion: %s
  image: %s
  mainApplicationFile: local://%s
  arguments: [%s, %s]
  sparkConf: %s
  driver: {cores: 1, memory: 512m}
  executor: {instances: 1, cores: 1, memory: 512m}
`

const greeter = `
apiVersion: muster.sh/v1alpha1
kind: Microservice
metadata: {name: greeter}
spec:
  image: %s
  command: [python3, -m, http.server, "8080", --directory, /srv/site]
  ports: [{port: 8080}]
  files: [{path: /srv/site/index.html, content: hello from the service}]
  resources: {requests: {cpu: 500m, memory: 128Mi}}
`

// TestATeamMemberUsesASecureInstallation is the smoke test of the product as users install it.
func TestATeamMemberUsesASecureInstallation(t *testing.T) {
	ctx := testcluster.Within(t, 2*timeout)
	s := newSite(ctx, t, "")
	dist, err := sparkdist.Ensure(ctx, sparkdist.Options{App: demo.App()}, nil)
	if err != nil {
		t.Fatal(err)
	}
	if err := s.cluster.LoadImage(ctx, dist.ImageTar); err != nil {
		t.Fatal(err)
	}
	// Without its list of controllers, the example also runs services. A run has a report only after its first poll, and
	// the query can end before the default interval.
	s.must(append(this(s.image, "install", "muster", "--create-namespace"), "--values", today+"/examples/batch.yaml",
		"--set", "operators.config.controllers=null,operators.config.spark.progress.interval=1s")...)
	s.apply(team)
	token := strings.TrimSpace(s.kubectl("create", "token", "member", "--namespace=team"))
	member := s.as(t, token, "team")
	if _, err := member.run(s.local, "kubectl", "get", "nodes"); err == nil {
		t.Fatal("the member has more permissions than the role edit")
	}
	member.apply(fmt.Sprintf(greeter, dist.ImageName))

	t.Run("a SparkApplication returns the right result", func(t *testing.T) { s.as(t, token, "team").runFlights(ctx, dist) })
	t.Run("a service answers", func(t *testing.T) {
		member := s.as(t, token, "team")
		member.kubectl("wait", "--for=condition=UpToDate", "microservice/greeter", "--timeout=5m")
		// kube-proxy and DNS learn about the pod after it is ready.
		member.awaitOutput(ctx, []string{"hello from the service"}, "exec", "deployment/greeter", "--",
			"python3", "-c", "from urllib.request import urlopen; print(urlopen('http://greeter.team:8080').read())")
	})
	t.Run("an upgrade to a missing image stops nothing", func(t *testing.T) {
		admin := *s.user
		admin.t = t
		images := func() string {
			return admin.kubectl("get", "deployments", "--namespace", namespace, "--output=jsonpath={..image}")
		}
		before := images()
		_, err := admin.run(s.helm, "upgrade", "muster", today, "--namespace", namespace, "--reset-then-reuse-values",
			"--set", "image.tag=missing,image.pullPolicy=Never", "--timeout=1s")
		if err == nil || !strings.Contains(err.Error(), "pre-upgrade") || images() != before {
			t.Errorf("got the error %v, and the images %s", err, images())
		}
		admin.must("upgrade", "muster", today, "--reset-then-reuse-values", "--set", "image.pullPolicy=IfNotPresent,image.tag="+s.image)
	})
	console := s.forwardAPI()
	t.Run("the console shows the job in a browser", func(t *testing.T) { openJobs(ctx, t, console, token) })
}

// runFlights runs one of the demo's queries, and compares the result with one that is computed without Spark.
func (u *user) runFlights(ctx context.Context, dist sparkdist.Dist) {
	run := demo.Run{Application: demo.Application{Question: demo.Questions[0]}}
	conf := map[string]string{}
	for _, setting := range sparksubmit.Frugal(dist.ImageName) {
		if !strings.Contains(setting.Key, ".image") { // The secure values allow images only in the spec.
			conf[setting.Key] = setting.Value
		}
	}
	settings, err := json.Marshal(conf)
	if err != nil {
		u.t.Fatal(err)
	}
	u.apply(fmt.Sprintf(flightsApplication, dist.Version, dist.ImageName, path.Join(sparkdist.AppPath, "flights.py"),
		run.Name, path.Join(sparkdist.DataPath, sparkdist.FlightsCSV), settings))
	completed := string(v1beta2.ApplicationStateCompleted)
	state := u.awaitOutput(ctx, []string{completed, string(v1beta2.ApplicationStateFailed)},
		"get", "sparkapplication/flights", "--output=jsonpath={.status.applicationState}")
	log, err := u.run(filepath.Join(filepath.Dir(u.local), "muster"), "logs", "flights")
	if err != nil || !strings.Contains(state, completed) {
		u.t.Fatalf("the application ended as %s (%v):\n%s", state, err, log)
	}
	flights, err := demo.ReadFlights(filepath.Join(dist.DataDir, sparkdist.FlightsCSV))
	if err != nil {
		u.t.Fatal(err)
	}
	if _, problem := run.Check(strings.NewReader(log), flights); problem != "" {
		u.t.Error(problem)
	}
}

// awaitOutput runs kubectl until it succeeds and prints one of the wanted texts.
func (u *user) awaitOutput(ctx context.Context, wanted []string, args ...string) (out string) {
	u.t.Helper()
	err := wait.PollUntilContextTimeout(ctx, 3*time.Second, timeout/2, true, func(context.Context) (bool, error) {
		var err error
		out, err = u.run(u.local, append([]string{"kubectl"}, args...)...)
		return err == nil && slices.ContainsFunc(wanted, func(text string) bool { return strings.Contains(out, text) }), nil
	})
	if err != nil {
		u.t.Fatalf("got %q, want one of %q: %v\n%s", out, wanted, err, u.kubectl("get", "events"))
	}
	return out
}

// forwardAPI returns a URL on the loopback interface that leads to muster-api in the cluster's network.
func (s *site) forwardAPI() string {
	proxy := httptest.NewServer(&httputil.ReverseProxy{
		Rewrite:   func(r *httputil.ProxyRequest) { r.Out.URL.Scheme, r.Out.URL.Host = "http", r.In.Host },
		Transport: s.apiTransport(),
	})
	s.t.Cleanup(proxy.Close)
	return proxy.URL
}

// openJobs signs in, finds the finished application, and opens its run report. Unlike the console's own tests, it
// needs no Node.js, whose version in Debian 12 is too old for Playwright.
func openJobs(ctx context.Context, t *testing.T, server, token string) {
	chromium, err := exec.LookPath("chromium")
	if err != nil {
		t.Skip("chromium is not installed: run make setup")
	}
	ctx, stop := chromedp.NewExecAllocator(ctx, append(chromedp.DefaultExecAllocatorOptions[:], chromedp.ExecPath(chromium),
		chromedp.DisableGPU, chromedp.Flag("disable-quic", true), chromedp.Flag("disable-component-update", true),
		chromedp.Flag("host-resolver-rules", "MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"))...)
	defer stop()
	tab, closeTab := chromedp.NewContext(ctx)
	defer closeTab()
	if err := chromedp.Do(tab, chromedp.Navigate(server+"/login?next=/console/jobs")); err != nil {
		t.Fatal(err)
	}
	steps, cancel := context.WithTimeout(tab, 2*time.Minute)
	defer cancel()
	err = chromedp.Do(steps,
		chromedp.SetValue(chromedp.CSS("input[name=token]"), token),
		chromedp.Click(chromedp.CSS("form button")),
		chromedp.WaitVisible(chromedp.Search(`//*[self::tr or @role="row"][contains(., "flights") and contains(., "Succeeded")]`)),
		chromedp.Click(chromedp.Search(`//a[contains(., "flights")]`)),
		chromedp.WaitVisible(chromedp.Search(`//h2[.="Run report"]`)))
	if err != nil {
		page, _ := chromedp.Run(tab, chromedp.Text(chromedp.CSS("body")))
		t.Fatalf("%v; the page shows:\n%s", err, page)
	}
}
