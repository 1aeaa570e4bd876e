// Package gateway tests the chart's Traefik and MetalLB from a client outside the cluster, on the nodes' network.
package gateway

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/kubectl/pkg/util/podutils"

	"muster.sh/muster/internal/dev/echo"
	"muster.sh/muster/internal/dev/localcluster/network"
	"muster.sh/muster/internal/dev/localcluster/pki"
	"muster.sh/muster/internal/dev/slowtest"
)

const (
	layer2Prefix = "192.168.88.21"
	twoValues    = "gateway.enabled=true,loadBalancer.addresses={192.168.88.211-192.168.88.219}"
	shopHost     = "shop.example.com"
)

const shop = `
apiVersion: muster.sh/v1alpha1
kind: Microservice
metadata: {name: shop}
spec:
  image: ` + echoImage + `
  replicas: 2
  env: [{name: VERSION, value: one}]
  ports:
    - {name: http, port: ` + echo.HTTPPort + `}
    - {name: tcp, port: ` + echo.TCPPort + `, protocol: TCP}
    - {name: udp, port: ` + echo.UDPPort + `, protocol: UDP}
  hosts: [` + shopHost + `]
  loadBalancer: {keepClientAddress: true}
`

const grpcService = `
apiVersion: muster.sh/v1alpha1
kind: Microservice
metadata: {name: streams}
spec:
  image: ` + echoImage + `
  ports: [{name: grpc, port: ` + echo.HTTPPort + `, protocol: GRPC}]
  hosts: [streams.example.com]
`

func TestTrafficFromOutsideReachesServices(t *testing.T) {
	slowtest.Skip(t)
	f := start(t)
	if !f.step("two values serve four protocols with the client's address", installs) {
		return
	}
	f.step("WebSockets, gRPC streams and uploads outlast a minute", streams)
	f.step("a rollout loses no request", rollsOut)
	f.step("the permissions suffice", isNeverForbidden)
	f.step("a restart of the gateway loses no request", restarts)
	f.step("a VM gets an address from the pool", exposesVM)
	f.step("overlapping pools are rejected", rejectsOverlaps)
	f.step("a certificate can arrive late, and the console uses it", servesCertificates)
	f.step("doctor reports nodes that announce nothing", reportsExcludedNodes)
	f.step("BGP, and a rollback to layer 2", peersWithRouter)
	f.step("traffic resumes when the announcing node is lost", failsOver)
	f.step("disabling removes all but the CRDs, and other installations are refused", stepsAside)
}

func installs(f *fixture) {
	const foreign = "crd/referencegrants.gateway.networking.k8s.io"
	f.kubectl("create -f ../../../charts/muster/files/gateway-api/gateway.networking.k8s.io_referencegrants.yaml")
	f.helm(twoValues)
	if annotations := f.kubectl("get " + foreign + " -o=jsonpath={.metadata.annotations}"); strings.Contains(annotations, "helm") {
		f.Errorf("the chart took over %s: %s", foreign, annotations)
	}
	f.apply(shop)
	requireFourProtocols(f, "one", layer2Prefix)
	f.kubectl("wait microservice/shop --for=condition=Reachable --timeout=2m")
}

func requireFourProtocols(f *fixture, version, prefix string) {
	f.Helper()
	want := version + " " + network.ClientIP().String()
	gateway, public := f.to("muster", "muster-gateway", prefix), f.to("default", "shop-public", prefix)
	f.requireResponse(want+" ", gateway.get("http://"+shopHost))
	f.requireResponse(want+" ", gateway.get("https://"+shopHost))
	f.requireResponse(want, public.exchange("tcp", echo.TCPPort))
	f.requireResponse(want, public.exchange("udp", echo.UDPPort))
}

// streams stays connected for longer than Traefik's default read timeout of 60 s.
func streams(f *fixture) {
	const seconds = 70
	f.apply(grpcService)
	gateway := f.gateway()
	f.requireResponse("", gateway.get("https://streams.example.com"))
	var all errgroup.Group
	for name, run := range map[string]func() error{
		"WebSocket":        func() error { return gateway.webSocket(f.ctx, "ws://"+shopHost, seconds) },
		"secure WebSocket": func() error { return gateway.webSocket(f.ctx, "wss://"+shopHost, seconds) },
		"gRPC stream":      func() error { return gateway.grpcStream(f.ctx, "streams.example.com", seconds) },
		"upload":           func() error { return gateway.upload(f.ctx, "https://"+shopHost, seconds) },
	} {
		all.Go(func() error {
			if err := run(); err != nil {
				return fmt.Errorf("%s: %w", name, err)
			}
			return nil
		})
	}
	f.must(all.Wait())
}

// requireNoLoss sends requests while change runs, and returns the number of responses from each version.
func requireNoLoss(f *fixture, change func()) (versions map[string]int) {
	f.Helper()
	stop := f.gateway().load(f.ctx, "http://"+shopHost)
	defer func() {
		var errs map[string]int
		versions, errs = stop()
		if f.Logf("responses: %v", versions); len(errs) > 0 || len(versions) == 0 {
			f.Errorf("failed requests: %v", errs)
		}
	}()
	change()
	return nil
}

func rollsOut(f *fixture) {
	awaitOnly := func(version string) {
		f.must(f.Pods.Await(f.ctx, "only the two pods of the new version exist", func(pods []*corev1.Pod) bool {
			pods = slices.DeleteFunc(slices.Clone(pods), func(p *corev1.Pod) bool { return !isShop(p) })
			return len(pods) == 2 && !slices.ContainsFunc(pods, func(p *corev1.Pod) bool {
				return !slices.Contains(p.Spec.Containers[0].Env, corev1.EnvVar{Name: "VERSION", Value: version})
			})
		}))
	}
	versions := requireNoLoss(f, func() {
		f.deploy("--env VERSION=two")
		awaitOnly("two")
		f.deploy("--env VERSION=three --steps 50,100 --interval 10s")
		awaitOnly("three")
	})
	if len(versions) != 3 {
		f.Errorf("want responses from three versions, got %v", versions)
	}
}

// restarts first starts a replica that cannot read the routes, and then replaces all replicas.
func restarts(f *fixture) {
	requireNoLoss(f, func() {
		old := f.kubectl("-n muster get pods -l app.kubernetes.io/component=gateway -o=name")
		f.kubectl("delete --raw /api/v1/namespaces/muster/events")
		f.kubectl("-n muster set serviceaccount deployment/muster-gateway default")
		f.await("statuscode: 404", func() string { return f.kubectl("-n muster events --types=Warning") })
		f.kubectl("-n muster set serviceaccount deployment/muster-gateway muster-gateway")
		f.kubectl("-n muster rollout restart deployment/muster-gateway")
		f.kubectl("-n muster wait --for=delete --timeout=4m " + old)
	})
}

func isNeverForbidden(f *fixture) {
	for component, namespace := range map[string]string{
		"gateway": "muster", "load-balancer": "muster-metallb", "load-balancer-speaker": "muster-metallb",
	} {
		log := f.kubectl("logs --tail=-1 -n " + namespace + " -l app.kubernetes.io/component=" + component)
		for line := range strings.Lines(log) {
			if strings.Contains(line, "forbidden") {
				f.Fatalf("%s lacks a permission: %s", component, line)
			}
		}
	}
}

// exposesVM needs no running VM, because the Service exists before the pod starts.
func exposesVM(f *fixture) {
	f.apply(`---
{apiVersion: muster.sh/v1alpha1, kind: LightVM, metadata: {name: game},
  spec: {image: ` + echoImage + `, disk: {ephemeral: true}, expose: {type: LoadBalancer, ports: [{port: 22}]}}}`)
	f.to("default", "game-ports", layer2Prefix)
	f.kubectl("delete lightvm/game --wait=false")
}

func rejectsOverlaps(f *fixture) {
	pool := func(spec string) string {
		return "---\n{apiVersion: muster.sh/v1alpha1, kind: IPPool, metadata: {name: vms}, spec: {" + spec + "}}"
	}
	for spec, overlaps := range map[string]bool{
		"subnet: 192.168.88.0/24":                        true,
		"subnet: 192.168.88.212/30":                      true,
		"subnet: 192.168.88.0/24, first: 192.168.88.219": true,
		"subnet: 192.168.88.0/24, last: 192.168.88.211":  true,
		"subnet: 192.168.88.0/24, first: 192.168.88.220": false,
		"subnet: 192.168.88.0/24, last: 192.168.88.210":  false,
		"subnet: 192.168.87.0/24":                        false,
	} {
		output, err := f.try(f.localBinary, pool(spec), "kubectl", "create", "--dry-run=server", "-f", "-")
		if overlaps != (err != nil) || overlaps != strings.Contains(output, "overlaps the load balancer's addresses") {
			f.Errorf("IPPool with %s: %v: %s", spec, err, output)
		}
	}
	f.apply(pool("subnet: 192.168.88.224/27"))
	f.helmFails("loadBalancer.addresses={192.168.88.211-192.168.88.224}", "overlaps IPPool vms")
	f.helmFails("loadBalancer.addresses={192.168.88.8/29}", "overlaps the address of node node-1")
}

func servesCertificates(f *fixture) {
	const console = "muster.example.com"
	gateway := f.gateway()
	requireNoLoss(f, func() {
		f.helm("gateway.tls.secretName=web-tls,api.enabled=true,api.database.enabled=false,api.httpRoute.enabled=true," +
			"api.publicURL=https://" + console)
		f.await("web-tls", f.doctor)
	})
	for range 2 { // The second certificate replaces the first.
		ca, err := pki.Open(f.TempDir(), "ca")
		f.must(err)
		f.must(ca.Ensure(pki.Certificate{File: "web", User: "web", Hosts: []string{shopHost, console}}))
		f.apply(f.kubectl("-n muster create secret tls web-tls --dry-run=client -o=yaml --cert " + ca.CertFile("web") + " --key " + ca.KeyFile("web")))
		client := f.trusting(gateway, ca.CertFile("ca"))
		f.requireResponse("", client.get("https://"+shopHost))
		f.requireResponse("", client.get("https://"+console+"/readyz"))
	}
	if _, err := gateway.get("http://" + console + "/readyz")(f.ctx); err == nil {
		f.Error("the console responds without TLS")
	}
	if report := f.doctor(); strings.Contains(report, "Gateway") || strings.Contains(report, "MetalLB") {
		f.Errorf("doctor reports a problem: %s", report)
	}
}

func reportsExcludedNodes(f *fixture) {
	f.kubectl("label nodes --all " + corev1.LabelNodeExcludeBalancers + "=")
	f.await("loadBalancer.ignoreExcludeLabel", f.doctor)
	f.await("No resources found", func() string { return f.kubectl("-n muster-metallb get servicel2statuses") })
	f.helm("loadBalancer.ignoreExcludeLabel=true")
	f.await("muster-gateway", func() string { return f.kubectl("-n muster-metallb get servicel2statuses") })
	f.requireResponse("", f.gateway().get("http://"+shopHost))
}

// routerConfig makes the client a router, which installs the routes that the nodes announce.
const routerConfig = `
router id %s;
protocol device {}
protocol kernel { ipv4 { export all; }; merge paths; }
protocol bgp { local as 64500; neighbor range %s as 64501; ipv4 { import all; export none; }; }
`

func peersWithRouter(f *fixture) {
	cache, err := os.UserCacheDir()
	f.must(err)
	programs, dir := filepath.Join(cache, "muster", "bird"), f.TempDir()
	if output, err := f.try("../../../hack/fetch-bird", "", programs); err != nil {
		f.Skipf("BIRD is unavailable: %v: %s", err, output)
	}
	f.must(os.WriteFile(filepath.Join(dir, "bird.conf"), fmt.Appendf(nil, routerConfig, network.ClientIP(), network.Subnet), 0o600))
	router := exec.CommandContext(f.ctx, filepath.Join(programs, "bird"), "-f", "-l")
	router.Dir, router.Env, router.Stderr = dir, []string{"LD_LIBRARY_PATH=" + programs}, f.Output()
	f.must(f.client.Start(router))
	defer func() { _, _ = router.Process.Kill(), router.Wait() }()

	// No machine has these addresses in its subnet, so only the announced routes lead to them.
	f.helm("loadBalancer.addresses={192.168.89.0/28},loadBalancer.peers[0].peerASN=64500,loadBalancer.peers[0].myASN=64501," +
		"loadBalancer.peers[0].peerAddress=" + network.ClientIP().String())
	requireFourProtocols(f, "three", "192.168.89.")
	f.await("No resources found", func() string { return f.kubectl("-n muster-metallb get l2advertisements") })

	f.run(f.helmBinary, "", "rollback", "muster", "--namespace=muster", "--wait", "--wait-for-jobs")
	requireFourProtocols(f, "three", layer2Prefix)
	f.await("No resources found", func() string { return f.kubectl("-n muster-metallb get bgppeers,bgpadvertisements") })
}

func failsOver(f *fixture) {
	const limit = 10 * time.Second
	f.kubectl("scale microservice/shop --replicas=4")
	f.must(f.Pods.Await(f.ctx, "the shop runs on both nodes", func(pods []*corev1.Pod) bool {
		nodes := map[string]bool{}
		for _, pod := range pods {
			if isShop(pod) && pod.DeletionTimestamp == nil && podutils.IsPodReady(pod) {
				nodes[pod.Spec.NodeName] = true
			}
		}
		return len(nodes) == 2
	}))
	request := f.gateway().get("http://" + shopHost)
	f.requireResponse("", request)
	var node string
	f.await("node-", func() string {
		node = f.kubectl(`-n muster-metallb get servicel2statuses -o=jsonpath={.items[?(@.status.serviceName=="muster-gateway")].status.node}`)
		return node
	})
	lost := time.Now()
	f.must(f.StopNode(node))
	f.requireResponse("", request)
	took := time.Since(lost)
	if f.Logf("traffic resumed %s after the loss of %s", took, node); took > limit {
		f.Errorf("the limit is %s", limit)
	}
	f.must(f.StartNode(f.ctx, node))
}

func stepsAside(f *fixture) {
	f.helm("gateway.enabled=false,loadBalancer.addresses=,api.enabled=false")
	f.await("No resources found", func() string { return f.kubectl("get gatewayclasses,gateways,ipaddresspools -A") })
	f.kubectl("wait --for=delete namespace/muster-metallb --timeout=3m")

	f.apply(`---
{apiVersion: gateway.networking.k8s.io/v1, kind: GatewayClass, metadata: {name: theirs}, spec: {controllerName: traefik.io/gateway-controller}}`)
	f.helmFails(twoValues, "the cluster already has Traefik")
	f.kubectl("delete gatewayclass/theirs")
	f.kubectl("create service loadbalancer theirs --tcp=80")
	f.kubectl(`patch service/theirs --subresource=status -p {"status":{"loadBalancer":{"ingress":[{"hostname":"lb.invalid"}]}}}`)
	f.helmFails(twoValues, "the cluster already has a load balancer")
	f.kubectl("delete service/theirs")

	f.helm(twoValues)
	requireFourProtocols(f, "three", layer2Prefix)
}
