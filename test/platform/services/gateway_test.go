package services

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/dev/localcluster"
	"muster.sh/muster/internal/dev/localcluster/toolchain"
	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/test/testcluster"
)

// These addresses are in the control plane's network namespace, where nothing else uses them.
const (
	gatewayAt    = "127.0.0.1:8000"
	prometheusAt = "127.0.0.1:9090"
)

// traefikNeeds is the version of the Gateway API CRDs that Traefik 3.7 requires.
const traefikNeeds = "@v1.5.1"

const withGateway = `apiVersion: config.muster.sh/v1alpha1
kind: OperatorsConfiguration
microservices: {gateway: {namespace: default, name: web}, prometheus: {url: "http://` + prometheusAt + `"}}
`

const gatewayRights = `
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: traefik}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: cluster-admin}
subjects: [{apiGroup: rbac.authorization.k8s.io, kind: User, name: traefik}]
`

const gateway = `
apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata: {name: traefik}
spec: {controllerName: traefik.io/gateway-controller}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: web, namespace: default}
spec:
  gatewayClassName: traefik
  listeners: [{name: web, protocol: HTTP, port: 8000}]
`

// gatewayPrograms returns the specs of Traefik and of a Prometheus that scrapes it.
func gatewayPrograms(t *testing.T) []localcluster.ProgramSpec {
	traefik, err := toolchain.Traefik(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return []localcluster.ProgramSpec{{
		Name: "traefik", Binary: traefik, User: "traefik", Env: []string{"KUBECONFIG=$KUBECONFIG"},
		Args: []string{
			"--global.checkNewVersion=false", "--global.sendAnonymousUsage=false", "--log.level=INFO", "--providers.kubernetesGateway",
			"--entryPoints.web.address=" + gatewayAt, "--entryPoints.traefik.address=127.0.0.1:8001", "--metrics.prometheus",
		},
	}, {
		Name: "prometheus", Binary: filepath.Join(testcluster.Prometheus(t), "prometheus"), User: "prometheus",
		Args:   []string{"--config.file=$CONFIG", "--storage.tsdb.path=" + t.TempDir(), "--web.listen-address=" + prometheusAt},
		Config: `{global: {scrape_interval: 1s}, scrape_configs: [{job_name: traefik, static_configs: [{targets: ["127.0.0.1:8001"]}]}]}`,
	}}
}

// TestAGatewaySplitsRequestsAndJudgesVersions sends requests through Traefik, and checks canary versions with the
// chart's query of Traefik's metrics.
func TestAGatewaySplitsRequestsAndJudgesVersions(t *testing.T) {
	slowtest.Skip(t)
	ctx := testcluster.Within(t, 10*time.Minute)
	c := testcluster.StartReal(ctx, t, testcluster.RealSpec{
		Nodes: 1, CPUs: 4, Operators: true, OperatorsConfig: withGateway, Programs: gatewayPrograms(t), Manifest: []byte(gatewayRights),
	})
	s := &fixture{t, c, ctx}
	s.must(c.LoadImage(ctx, buildShop(t)))
	s.must(s.Apply(ctx, testcluster.Samples(t, gatewayAPI+traefikNeeds, "config/crd/standard", "CustomResourceDefinition")...))
	objects, err := testcluster.Objects(gateway, "GatewayClass", "Gateway")
	s.must(err)
	s.must(s.Apply(ctx, objects...))
	s.must(c.Restart(ctx, "traefik")) // Without a restart, Traefik would take a while to find the CRDs.
	greeting := filepath.Join(t.TempDir(), "greeting")
	s.must(os.WriteFile(greeting, []byte("hello"), 0o600))

	deploy := []string{"service", "deploy", "shop"}
	s.requireOutput("serves version 1 at http://shop.example.com", append(deploy, "--wait", "--image", shopImage, "--port", "8080", "--host", "shop.example.com",
		"--env", "LEVEL=one", "--file", "/etc/shop/greeting="+greeting, "--steps", "25,100", "--interval", "1h", "--check", "traefik")...)
	s.awaitMessage("shop", v1alpha1.MicroserviceReachable, "routes requests for shop.example.com to this service")
	s.askUntil("hello one")

	s.requireOutput("changed", append(deploy, "--env", "LEVEL=two")...)
	s.askUntil("hello two")
	if got := s.ask(400); got["hello one"] != 300 || got["hello two"] != 100 {
		t.Errorf("responses to 400 requests at the 25%% step: %v", got)
	}

	stop := s.keepAsking()
	s.requireOutput("changed", append(deploy, "--interval", "10s")...)
	s.awaitMessage("shop", v1alpha1.MicroserviceUpToDate, "all pods have version 2")
	if got := stop(); len(got) != 2 {
		t.Errorf("responses during the rollout of a good version: %v", got)
	}

	stop = s.keepAsking()
	s.requireOutput("changed", append(deploy, "--env", "LEVEL=failing")...)
	s.awaitMessage("shop", v1alpha1.MicroserviceUpToDate, "version 3 was rolled back, and version 2 is serving: check traefik returned 0")
	s.awaitPods("shop-next-", 0)
	t.Logf("responses during the canary of a bad version: %v", stop())
	if got := s.ask(100); got["hello two"] != 100 {
		t.Errorf("responses after the rollback: %v", got)
	}

	s.awaitPods("shop-", 1)
	old := s.Pods.List(has("shop-"))[0].UID
	s.requireOutput("changed", append(deploy, "--env", "LEVEL=four", "--steps", "100", "--interval", "1h")...)
	s.askUntil("hello four")
	stop = s.keepAsking()
	s.requireOutput("stays at version 2", "service", "abort", "shop")
	s.awaitPods("shop-next-", 0)
	s.askUntil("hello two")
	got := stop()
	delete(got, "hello four")
	delete(got, "hello two")
	if pods := s.Pods.List(has("shop-")); len(got) > 0 || len(pods) != 1 || pods[0].UID != old {
		t.Errorf("an abort in the last step lost requests (%v), or replaced the old pod", got)
	}
}

// ask sends requests for the shop to the Gateway, and counts the responses by content.
func (s *fixture) ask(times int) map[string]int {
	way := &http.Transport{DialContext: func(context.Context, string, string) (net.Conn, error) { return s.Dial(gatewayAt) }}
	defer way.CloseIdleConnections()
	answers := map[string]int{}
	for range times {
		response, err := (&http.Client{Transport: way, Timeout: time.Minute}).Get("http://shop.example.com/")
		if err != nil {
			answers[err.Error()]++
			continue
		}
		text, _ := io.ReadAll(response.Body) // A partial body is also counted.
		_ = response.Body.Close()
		if response.StatusCode != http.StatusOK {
			text = fmt.Appendf(nil, "%d %s", response.StatusCode, text)
		}
		answers[strings.TrimSpace(string(text))]++
	}
	return answers
}

func (s *fixture) askUntil(want string) {
	s.Helper()
	for got := s.ask(4); got[want] == 0; got = s.ask(4) {
		select {
		case <-s.ctx.Done():
			s.Fatalf("no response was %q; got %v", want, got)
		case <-time.After(100 * time.Millisecond):
		}
	}
}

// keepAsking sends requests until the returned function is called. That function returns the response counts.
func (s *fixture) keepAsking() func() map[string]int {
	ctx, stop := context.WithCancel(s.ctx)
	done := make(chan map[string]int, 1)
	go func() {
		all := map[string]int{}
		for {
			for response, n := range s.ask(4) {
				all[response] += n
			}
			select {
			case <-ctx.Done():
				done <- all
				return
			case <-time.After(50 * time.Millisecond):
			}
		}
	}()
	return func() map[string]int { stop(); return <-done }
}
