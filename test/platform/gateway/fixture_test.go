package gateway

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"

	"muster.sh/muster/cli"
	"muster.sh/muster/internal/dev/localcluster"
	"muster.sh/muster/internal/dev/localcluster/gobuild"
	"muster.sh/muster/internal/dev/localcluster/network"
	"muster.sh/muster/internal/dev/localcluster/toolchain"
	"muster.sh/muster/test/testcluster"
)

const echoImage = "muster.local/echo:1"

// localImages selects the images that the test loads, because the nodes cannot pull images.
const localImages = "image.repository=muster.local/muster,image.tag=local,gateway.image=" + localcluster.TraefikImage +
	",loadBalancer.controllerImage=" + localcluster.MetalLBControllerImage + ",loadBalancer.speakerImage=" + localcluster.MetalLBSpeakerImage

// fixture is a cluster with two nodes, its administrator, and a client outside the cluster.
type fixture struct {
	*testing.T
	*testcluster.Cluster
	ctx                     context.Context
	client                  *network.Client
	helmBinary, localBinary string
}

func start(t *testing.T) *fixture {
	ctx := testcluster.Within(t, 30*time.Minute)
	f := &fixture{T: t, ctx: ctx, Cluster: testcluster.StartReal(ctx, t, testcluster.RealSpec{Nodes: 2, CPUs: 8, WithoutMuster: true})}
	tools, err := toolchain.Build(ctx, nil, toolchain.Helm)
	f.must(err)
	command, err := f.Command(localcluster.DefaultScheduler().Name)
	f.must(err)
	f.helmBinary, f.localBinary = tools.Program(toolchain.Helm, "helm"), command[0]
	echo := filepath.Join(t.TempDir(), "echo")
	f.must(gobuild.Build{
		Env: []string{"CGO_ENABLED=0", gobuild.Flags}, Args: []string{"-ldflags=-s -w", "-o", echo}, Packages: []string{"./testdata/echo"},
	}.Run(ctx))
	f.must(f.LoadProgram(ctx, echoImage, echo))
	f.must(f.LoadMusterImage(ctx))
	f.must(f.LoadGatewayImages(ctx))
	f.client, err = f.NewClient()
	f.must(err)
	t.Cleanup(func() { f.must(f.client.Close()) })
	return f
}

// step runs a subtest, and logs the state of the cluster if the subtest fails.
func (f *fixture) step(name string, run func(*fixture)) bool {
	return f.Run(name, func(t *testing.T) {
		t.Cleanup(func() {
			if t.Failed() {
				pods, _ := f.try(f.localBinary, "", "kubectl", "get", "pods,services", "-A", "-o=wide") // only a hint
				warnings, _ := f.try(f.localBinary, "", "kubectl", "events", "-A", "--types=Warning")
				t.Logf("%s\n%s", pods, warnings)
			}
		})
		sub := *f
		sub.T = t
		run(&sub)
	})
}

func (f *fixture) must(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

func (f *fixture) try(binary, input string, args ...string) (string, error) {
	cmd := exec.CommandContext(f.ctx, binary, args...)
	cmd.Env, cmd.Stdin = append(os.Environ(), "KUBECONFIG="+f.Kubeconfig()), strings.NewReader(input)
	output, err := cmd.CombinedOutput()
	return strings.TrimSpace(string(output)), err
}

func (f *fixture) run(binary, input string, args ...string) string {
	f.Helper()
	output, err := f.try(binary, input, args...)
	if err != nil {
		f.Fatalf("%s: %v\n%s", strings.Join(args, " "), err, output)
	}
	return output
}

// kubectl runs a command whose arguments contain no spaces.
func (f *fixture) kubectl(command string) string {
	f.Helper()
	return f.run(f.localBinary, "", strings.Fields("kubectl "+command)...)
}

func (f *fixture) apply(manifest string) {
	f.Helper()
	f.run(f.localBinary, manifest, "kubectl", "apply", "-f", "-")
}

// helmArgs returns the arguments that install or upgrade the release with the given values.
func helmArgs(values string) []string {
	return []string{
		"upgrade", "--install", "muster", "../../../charts/muster", "--namespace=muster", "--create-namespace", "--reuse-values",
		"--wait", "--wait-for-jobs", "--set", localImages, "--set", values,
	}
}

func (f *fixture) helm(values string) {
	f.Helper()
	f.run(f.helmBinary, "", helmArgs(values)...)
}

func (f *fixture) helmFails(values, want string) {
	f.Helper()
	if output, err := f.try(f.helmBinary, "", helmArgs(values)...); err == nil || !strings.Contains(output, want) {
		f.Fatalf("helm with %s: %v, want an error with %q; output:\n%s", values, err, want, output)
	}
}

func (f *fixture) muster(command string) (string, error) {
	var out bytes.Buffer
	root := cli.NewRoot("muster")
	root.SetArgs(append([]string{"--kubeconfig", f.Kubeconfig()}, strings.Fields(command)...))
	root.SetOut(&out)
	err := root.ExecuteContext(f.ctx)
	return out.String(), err
}

func (f *fixture) deploy(flags string) {
	f.Helper()
	if output, err := f.muster("service deploy shop --wait " + flags); err != nil {
		f.Fatalf("deploy with %s: %v\n%s", flags, err, output)
	}
}

// await waits until the text that observe returns contains want.
func (f *fixture) await(want string, observe func() string) {
	f.Helper()
	var got string
	if err := wait.PollUntilContextTimeout(f.ctx, time.Second, 3*time.Minute, true, func(context.Context) (bool, error) {
		got = observe()
		return strings.Contains(got, want), nil
	}); err != nil {
		f.Fatalf("wait for %q: %v; got:\n%s", want, err, got)
	}
}

func (f *fixture) doctor() string {
	output, _ := f.muster("doctor") // It fails if it finds a fault.
	return strings.Join(strings.Fields(output), " ")
}

// to returns the client for a Service's external address, when that address has the given prefix.
func (f *fixture) to(namespace, name, prefix string) outside {
	f.Helper()
	client := outside{Client: f.client, tls: &tls.Config{InsecureSkipVerify: true}}
	f.await("address "+prefix, func() string {
		service, err := f.Client().CoreV1().Services(namespace).Get(f.ctx, name, metav1.GetOptions{})
		if err != nil || len(service.Status.LoadBalancer.Ingress) == 0 {
			return "none"
		}
		client.address = service.Status.LoadBalancer.Ingress[0].IP
		return "address " + client.address
	})
	return client
}

func (f *fixture) gateway() outside { return f.to("muster", "muster-gateway", layer2Prefix) }

func (f *fixture) requireResponse(want string, request func(context.Context) (string, error)) {
	f.Helper()
	if got, err := firstResponse(f.ctx, request); err != nil || !strings.HasPrefix(got, want) {
		f.Fatalf("the response is %q (%v), want %q", got, err, want)
	}
}

// trusting returns a client that trusts only the certificates in a file.
func (f *fixture) trusting(client outside, file string) outside {
	pem, err := os.ReadFile(file)
	f.must(err)
	client.tls = &tls.Config{RootCAs: x509.NewCertPool()}
	client.tls.RootCAs.AppendCertsFromPEM(pem)
	return client
}

func isShop(pod *corev1.Pod) bool { return strings.HasPrefix(pod.Name, "shop-") }
