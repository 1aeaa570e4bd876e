// Package services tests that Microservices are deployed, updated and reachable, and share a cluster with batch jobs.
package services

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/util/retry"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/cli"
	"muster.sh/muster/test/testcluster"
)

const (
	guide         = "../../../docs/guides/services.md"
	trafficGuide  = "../../../docs/guides/service-traffic.md"
	rolloutsGuide = "../../../docs/guides/rollouts.md"
)

// gatewayAPI is the module with the CRDs of Gateways and HTTPRoutes.
const gatewayAPI = "sigs.k8s.io/gateway-api"

var (
	deployments = schema.GroupVersionResource{Group: "apps", Version: "v1", Resource: "deployments"}
	routes      = schema.GroupVersionResource{Group: "gateway.networking.k8s.io", Version: "v1", Resource: "httproutes"}
)

// config sets the default Gateway. The nodes are simulated, so their pods cannot serve requests.
const config = `apiVersion: config.muster.sh/v1alpha1
kind: OperatorsConfiguration
spark: {progress: {interval: 0s}}
notebooks: {activityInterval: 0s}
microservices: {gateway: {namespace: infra, name: web, tls: true}}
`

// fixture is a cluster and a CLI user.
type fixture struct {
	*testing.T
	*testcluster.Cluster
	ctx context.Context
}

func TestAServiceIsOneObject(t *testing.T) {
	ctx, c := testcluster.Start(t, testcluster.Spec{
		Scheduler: testcluster.Muster, Nodes: 2, Shape: "cpu=16,memory=64Gi", Operators: true, OperatorsConfig: config,
	})
	s := &fixture{t, c, ctx}
	s.must(c.Apply(ctx, testcluster.Examples(t, guide, "Queue")...))
	s.skipMinReadySeconds()
	s.deploys()
	s.keepsItsNumber()
	s.goesBack()
	s.refuses()
	s.isReached()
	s.rollsOut()
	s.requireOutput("service shop deleted", "service", "delete", "shop")
	s.awaitPods("shop-", 0)
}

// skipMinReadySeconds backdates the readiness of all pods, so that rollouts do not wait for each new pod.
func (s *fixture) skipMinReadySeconds() {
	pods := s.Client().CoreV1().Pods(testcluster.Namespace)
	changes, err := pods.Watch(s.ctx, metav1.ListOptions{})
	s.must(err)
	s.Cleanup(changes.Stop)
	const backdate = `{"status":{"conditions":[{"type":"Ready","lastTransitionTime":"2020-01-01T00:00:00Z"}]}}`
	isRecent := func(c corev1.PodCondition) bool {
		return c.Type == corev1.PodReady && c.Status == corev1.ConditionTrue && c.LastTransitionTime.Year() > 2020
	}
	go func() {
		for change := range changes.ResultChan() {
			if pod, ok := change.Object.(*corev1.Pod); ok && slices.ContainsFunc(pod.Status.Conditions, isRecent) {
				// After an error, the rollout only takes longer.
				_, _ = pods.Patch(s.ctx, pod.Name, types.StrategicMergePatchType, []byte(backdate), metav1.PatchOptions{}, "status")
			}
		}
	}()
}

// deploys creates one service with the CLI and one from a manifest.
func (s *fixture) deploys() {
	s.requireOutput("service shop serves version 1 at http://shop.default:8080",
		"service", "deploy", "shop", "--image", "registry.example.com/shop:1", "--port", "8080", "--cpu", "1", "--queue", "web", "--wait")
	s.awaitPods("shop-", 1)
	for _, pod := range s.Pods.List(has("shop-")) {
		if pod.Spec.SchedulerName != testcluster.Muster || pod.Labels[v1alpha1.QueueLabel] != "web" {
			s.Errorf("the pod has the wrong scheduler or queue: %+v", pod)
		}
	}
	s.requireOutput("web", "queues")
	for _, page := range []string{guide, trafficGuide, rolloutsGuide} {
		s.must(s.Apply(s.ctx, testcluster.Examples(s.T, page, "Microservice")...))
	}
	s.awaitMessage("orders", v1alpha1.MicroserviceUpToDate, "all pods have version 1")
	s.requireOutput("orders", "service", "list")
}

// keepsItsNumber reapplies a manifest without a replica count after an autoscaler has scaled up the service.
func (s *fixture) keepsItsNumber() {
	const many = 4
	s.Helper()
	scale := []byte(fmt.Sprintf(`{"spec":{"replicas":%d}}`, many))
	services := s.Dynamic.Resource(v1alpha1.MicroserviceResource).Namespace(testcluster.Namespace)
	_, err := services.Patch(s.ctx, "orders", types.MergePatchType, scale, metav1.PatchOptions{}, "scale")
	s.must(err)
	s.awaitPods("orders-", many)
	manifest := testcluster.Examples(s.T, guide, "Microservice")[0]
	s.must(unstructured.SetNestedField(manifest.Object, "registry.example.com/orders:8", "spec", "image"))
	s.must(retry.RetryOnConflict(retry.DefaultRetry, func() error {
		stored, err := services.Get(s.ctx, "orders", metav1.GetOptions{})
		if err != nil {
			return err
		}
		manifest.SetResourceVersion(stored.GetResourceVersion())
		_, err = services.Update(s.ctx, manifest, metav1.UpdateOptions{})
		return err
	}))
	least := many
	s.must(s.Pods.Await(s.ctx, "all pods of orders have the new image", func(all []*corev1.Pod) bool {
		current := slices.DeleteFunc(slices.Clone(all), func(p *corev1.Pod) bool {
			return !has("orders-")(p) || !testcluster.Running(p) || p.DeletionTimestamp != nil
		})
		least = min(least, len(current))
		return len(current) == many && !slices.ContainsFunc(current, func(p *corev1.Pod) bool { return !strings.HasSuffix(p.Spec.Containers[0].Image, ":8") })
	}))
	if least < many {
		s.Errorf("the number of running pods dropped to %d", least)
	}
}

// goesBack changes an environment variable and rolls back to the previous version.
func (s *fixture) goesBack() {
	s.requireOutput("serves version 2", "service", "deploy", "shop", "--env", "LEVEL=debug", "--wait")
	s.requireOutput("serves version 3", "service", "rollback", "shop", "--wait")
	if _, has := s.container("shop")["env"]; has {
		s.Error("the rollback did not remove the variable")
	}
	s.requireOutput("registry.example.com/shop:1 (serving)", "service", "status", "shop")
	s.hides()
	s.fails("the version does not exist", "version 9 is not stored; the stored versions are 1, 2, 3, 4, 5", "service", "rollback", "shop", "--to", "9")
}

// hides checks that changing a secret creates a new version, and that setting the same value does not.
func (s *fixture) hides() {
	file := filepath.Join(s.TempDir(), "password")
	for i, tc := range []struct{ content, want string }{{"first\n", "serves version 4"}, {"first\r\n", "serves version 4"}, {"second", "serves version 5"}} {
		s.must(os.WriteFile(file, []byte(tc.content), 0o600))
		s.requireOutput(tc.want, "service", "deploy", "shop", "--secret", "PASSWORD="+file, "--wait")
		from := s.container("shop")["env"].([]any)[0].(map[string]any)["valueFrom"].(map[string]any)["secretKeyRef"].(map[string]any)
		secret, err := s.Client().CoreV1().Secrets(testcluster.Namespace).Get(s.ctx, from["name"].(string), metav1.GetOptions{})
		s.must(err)
		if want := strings.TrimSpace(tc.content); string(secret.Data["value"]) != want || len(secret.OwnerReferences) != 1 {
			s.Errorf("secret %d has value %q and owners %+v", i, secret.Data["value"], secret.OwnerReferences)
		}
	}
}

// refuses checks that invalid services are rejected with a helpful message and create no pods.
func (s *fixture) refuses() {
	deploy := []string{"service", "deploy", "--image", "a", "--port", "80"}
	s.fails("the name is not a DNS label", "start with a letter", append(deploy, "7up")...)
	s.fails("the host is a URL", "without a port", append(deploy, "a", "--host", "https://a.example:80")...)
	s.fails("the path has a wildcard", "without wildcards", append(deploy, "a", "--host", "a.example", "--path", "/api/*")...)
	s.fails("a dry run has a relative path", "such as /api", append(deploy, "a", "--host", "a.example", "--path", "api", "--dry-run")...)
	s.fails("a dry run has an invalid host", "without a port", append(deploy, "a", "--host", "https://a.example:80", "--dry-run")...)
	s.fails("a path has no host", "paths require a host", append(deploy, "a", "--path", "/api")...)
	s.fails("the sidecar has the application's name", "reserved", append(deploy, "a", "--sidecar", "main=a")...)
	s.fails("there is no Prometheus", "no Prometheus is configured", append(deploy, "checked", "--check", "traefik")...)
	s.requireOutput("serves version 1", "service", "deploy", "checked", "--check", "none", "--wait", "--volume", "/cache", "--sidecar", "proxy=a",
		"--pod-annotation", "prometheus.io/scrape=true", "--grace-period", "2s", "--port", "9000/grpc")
	s.requireOutput("deleted", "service", "delete", "checked")
	s.fails("duplicate port", "a port is there twice", append(deploy, "a", "--port", "80")...)
	for file, want := range map[string]string{
		"/a.log": "invalid path", "/var/../a.log": "invalid path", "/var/log/*.log": "invalid path", "a=/var/$(A) %n": "invalid path",
		"/proc/1/environ": "cannot be in /proc", "/muster/a": "cannot be in /proc", "A_=/var/a": "invalid name", "/var/stdout.log": "built-in",
	} {
		s.fails("the log file is "+file, want, append(deploy, "a", "--log-file", file)...)
	}
	s.fails("a Service has the same name", "Service kubernetes exists", append(deploy, "kubernetes", "--wait")...)
	if pods := s.Pods.List(has("kubernetes-")); len(pods) > 0 {
		s.Errorf("%d pods were created anyway", len(pods))
	}
	s.requireOutput("Service kubernetes exists", "service", "list")
	s.requireOutput("deleted", "service", "delete", "kubernetes")
}

// isReached checks that a service becomes reachable at its host once the Gateway API is installed and a Gateway accepts
// the route.
func (s *fixture) isReached() {
	s.requireOutput("service shop changed", "service", "deploy", "shop", "--host", "shop.example.com")
	s.awaitMessage("shop", v1alpha1.MicroserviceReachable, "the Gateway API CRDs are not installed")
	definitions := testcluster.Samples(s.T, gatewayAPI, "config/crd/standard", "CustomResourceDefinition")
	s.must(s.Apply(s.ctx, definitions...))
	s.awaitMessage("shop", v1alpha1.MicroserviceReachable, "waiting for Gateway infra/web")
	s.acceptRoute("shop")
	s.awaitMessage("shop", v1alpha1.MicroserviceReachable, "routes requests for shop.example.com to this service")
	s.requireOutput("https://shop.example.com", "service", "list")
	s.fails("another service owns the host", "host shop.example.com is taken by an HTTPRoute of Microservice shop",
		"service", "deploy", "thief", "--image", "a", "--port", "80", "--host", "shop.example.com", "--wait")
	s.requireOutput("changed", "service", "deploy", "thief", "--path", "/api")
	s.awaitMessage("thief", v1alpha1.MicroserviceAccepted, "the spec is applied")
}

// acceptRoute responds to a route as a Gateway that reports no generations.
func (s *fixture) acceptRoute(name string) {
	response := `{"status":{"parents":[{"controllerName":"example.com/gateway","parentRef":{"namespace":"infra","name":"web"},"conditions":[` +
		`{"type":"Accepted","status":"True","reason":"Accepted","message":"","lastTransitionTime":"2030-01-01T00:00:00Z"}]}]}}`
	_, err := s.Dynamic.Resource(routes).Namespace(testcluster.Namespace).Patch(s.ctx, name, types.MergePatchType, []byte(response), metav1.PatchOptions{}, "status")
	s.must(err)
}

// rollsOut runs canary rollouts of one good and one bad version.
func (s *fixture) rollsOut() {
	basket := []string{"service", "deploy", "basket", "--image"}
	s.requireOutput("created", append(basket, "registry.example.com/basket:1", "--port", "80", "--host", "basket.example.com", "--replicas", "4", "--steps", "5,50,100", "--interval", "1s")...)
	s.awaitMessage("basket", v1alpha1.MicroserviceUpToDate, "all pods have version 1")
	s.acceptRoute("basket")
	changes, err := s.Dynamic.Resource(routes).Namespace(testcluster.Namespace).Watch(s.ctx, metav1.ListOptions{FieldSelector: "metadata.name=basket"})
	s.must(err)
	defer changes.Stop()
	s.requireOutput("changed", append(basket, "registry.example.com/basket:2")...)
	s.awaitMessage("basket", v1alpha1.MicroserviceUpToDate, "all pods have version 2")
	if got := weights(changes); got != "100:0 95:5 50:50 0:100 100" {
		s.Errorf("unexpected traffic splits: %s", got)
	}

	s.requireOutput("changed", append(basket, "registry.example.com/basket:3", "--interval", "1h")...)
	s.awaitMessage("basket", v1alpha1.MicroserviceUpToDate, "version 3 gets 5 % of the requests, evaluated by readiness and restarts of its pods")
	next := s.Pods.List(has("basket-next-"))[0]
	crash := `{"status":{"containerStatuses":[{"name":"main","image":"a","imageID":"","ready":false,"restartCount":3,"lastState":{"terminated":{"exitCode":1,"reason":"Error","message":"no such table"}}}]}}`
	_, err = s.Client().CoreV1().Pods(next.Namespace).Patch(s.ctx, next.Name, types.StrategicMergePatchType, []byte(crash), metav1.PatchOptions{}, "status")
	s.must(err)
	s.awaitMessage("basket", v1alpha1.MicroserviceUpToDate, "version 3 was rolled back, and version 2 is serving: the container exits with code 1: no such table")
	s.awaitPods("basket-next-", 0)
	s.requireOutput("Failed: the container exits with code 1", "service", "status", "basket")
	s.requireOutput("serves version 2", "service", "deploy", "basket", "--replicas", "3", "--wait")
	s.requireOutput("is rolling back to version 2", "service", "rollback", "basket")
	s.awaitMessage("basket", v1alpha1.MicroserviceUpToDate, "all pods have version 2")
	s.fails("the failed spec is deployed again", "the same spec failed before", append(basket, "registry.example.com/basket:3", "--wait")...)
	s.requireOutput("is rolling back to version 2", "service", "rollback", "basket")
	s.awaitMessage("basket", v1alpha1.MicroserviceUpToDate, "all pods have version 2")
	s.requireOutput("retries version 3", "service", "retry", "basket")
	s.awaitMessage("basket", v1alpha1.MicroserviceUpToDate, "version 3 gets 5 %")
	s.requireOutput("moves to its next step", "service", "promote", "basket", "--step")
	s.awaitMessage("basket", v1alpha1.MicroserviceUpToDate, "version 3 gets 50 %")
	s.requireOutput("version 3 of service basket replaces version 2", "service", "promote", "basket", "--wait")
	s.requireOutput("basket:3 (serving)", "service", "status", "basket")

	s.requireOutput("changed", append(basket, "registry.example.com/basket:4")...)
	s.awaitMessage("basket", v1alpha1.MicroserviceUpToDate, "version 4 gets 5 %")
	s.requireOutput("service basket stays at version 3", "service", "abort", "basket")
	s.awaitMessage("basket", v1alpha1.MicroserviceUpToDate, "all pods have version 3")
	s.awaitPods("basket-next-", 0)

	s.requireOutput("changed", append(basket, "registry.example.com/basket:5")...)
	s.requireOutput("version 5 of service basket replaces version 3", "service", "promote", "basket")
	s.awaitMessage("basket", v1alpha1.MicroserviceUpToDate, "all pods have version 5")
	s.requireOutput("is rolling back to version 3", "service", "rollback", "basket")
	s.awaitMessage("basket", v1alpha1.MicroserviceUpToDate, "all pods have version 6")
	s.requireOutput("service basket deleted", "service", "delete", "basket")
}

// weights returns a route's successive traffic splits, from the first split until the route has a single backend again.
func weights(changes watch.Interface) string {
	var all []string
	for event := range changes.ResultChan() {
		rules, _, _ := unstructured.NestedSlice(event.Object.(*unstructured.Unstructured).Object, "spec", "rules")
		backends, _, _ := unstructured.NestedSlice(rules[0].(map[string]any), "backendRefs")
		var now []string
		for _, b := range backends {
			now = append(now, fmt.Sprint(b.(map[string]any)["weight"]))
		}
		if text := strings.Join(now, ":"); len(all) > 0 && all[len(all)-1] != text || len(all) == 0 && len(now) > 1 {
			all = append(all, text)
		}
		if len(all) > 0 && len(now) == 1 {
			break
		}
	}
	return strings.Join(all, " ")
}

func (s *fixture) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func has(prefix string) func(*corev1.Pod) bool {
	return func(p *corev1.Pod) bool { return strings.HasPrefix(p.Name, prefix) }
}

// awaitPods waits until exactly n pods with a name prefix exist and run.
func (s *fixture) awaitPods(prefix string, n int) {
	s.Helper()
	s.must(s.Pods.Await(s.ctx, fmt.Sprintf("%d pods of %s run", n, prefix), func(all []*corev1.Pod) bool {
		return testcluster.Count(all, has(prefix)) == n && testcluster.Count(all, testcluster.And(has(prefix), testcluster.Running)) == n
	}))
}

// awaitMessage waits until a condition of a service contains a message.
func (s *fixture) awaitMessage(name, condition, message string) {
	s.Helper()
	s.must(s.Await(s.ctx, v1alpha1.MicroserviceResource, name, condition+" contains "+message, func(u *unstructured.Unstructured) bool {
		conditions, _, _ := unstructured.NestedSlice(u.Object, "status", "conditions")
		return slices.ContainsFunc(conditions, func(c any) bool {
			fields, _ := c.(map[string]any)
			return fields["type"] == condition && strings.Contains(fmt.Sprint(fields["message"]), message)
		})
	}))
}

// container returns the container of a service's pods.
func (s *fixture) container(name string) map[string]any {
	s.Helper()
	d, err := s.Dynamic.Resource(deployments).Namespace(testcluster.Namespace).Get(s.ctx, name, metav1.GetOptions{})
	s.must(err)
	all, _, err := unstructured.NestedSlice(d.Object, "spec", "template", "spec", "containers")
	s.must(err)
	return all[0].(map[string]any)
}

// muster runs the command.
func (s *fixture) muster(args []string) (string, error) {
	var out bytes.Buffer
	root := cli.NewRoot("muster")
	root.SetArgs(append([]string{"--kubeconfig", s.Kubeconfig()}, args...))
	root.SetOut(&out)
	err := root.ExecuteContext(s.ctx)
	return out.String(), err
}

// requireOutput runs the CLI and checks that its output contains want.
func (s *fixture) requireOutput(want string, args ...string) {
	s.Helper()
	if got, err := s.muster(args); err != nil || !strings.Contains(got, want) {
		s.Fatalf("muster %s: %v, output:\n%swant %q", strings.Join(args, " "), err, got, want)
	}
}

// fails runs the CLI and checks that it fails with an error that contains want.
func (s *fixture) fails(because, want string, args ...string) {
	s.Helper()
	if out, err := s.muster(args); err == nil || !strings.Contains(err.Error(), want) {
		s.Fatalf("%s: muster %s: %v, want %q; output:\n%s", because, strings.Join(args, " "), err, want, out)
	}
}
