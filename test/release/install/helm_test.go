// Package install tests installing, upgrading, rolling back and uninstalling Muster with Helm.
package install

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	apiextensions "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/runtime"
	kubernetes "k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/tools/clientcmd"
	clientcmdapi "k8s.io/client-go/tools/clientcmd/api"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/internal/dev/localcluster"
	"muster.sh/muster/internal/dev/localcluster/toolchain"
)

const (
	today     = "../../../charts/muster"
	first     = "../stored/testdata/0fb997f/muster-0.1.0.tgz"
	namespace = "muster"
	timeout   = 10 * time.Minute
)

// user has Helm and kubectl. By default, the user is a cluster administrator.
type user struct {
	t          *testing.T
	cluster    *localcluster.Cluster
	client     client.Client
	helm       string
	local      string // muster-local, which includes kubectl
	kubeconfig string
}

func newUser(ctx context.Context, t *testing.T, cluster *localcluster.Cluster) *user {
	t.Helper()
	paths, err := toolchain.Build(ctx, nil, toolchain.Helm)
	if err != nil {
		t.Fatal(err)
	}
	scheme := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{kubernetes.AddToScheme, apiextensions.AddToScheme} {
		if err := add(scheme); err != nil {
			t.Fatal(err)
		}
	}
	c, err := client.New(cluster.RESTConfig(), client.Options{Scheme: scheme})
	if err != nil {
		t.Fatal(err)
	}
	command, err := cluster.Command(localcluster.DefaultScheduler().Name)
	if err != nil {
		t.Fatal(err)
	}
	return &user{t: t, cluster: cluster, client: c, helm: paths.Program(toolchain.Helm, "helm"), local: command[0], kubeconfig: cluster.Kubeconfig()}
}

// as returns a user who has only a token, and works in the given namespace.
func (u *user) as(t *testing.T, token, namespace string) *user {
	t.Helper()
	config, err := clientcmd.LoadFromFile(u.kubeconfig)
	if err != nil {
		t.Fatal(err)
	}
	current := config.Contexts[config.CurrentContext]
	current.Namespace, config.AuthInfos = namespace, map[string]*clientcmdapi.AuthInfo{current.AuthInfo: {Token: token}}
	other := &user{t: t, local: u.local, kubeconfig: filepath.Join(t.TempDir(), "kubeconfig")}
	if err := clientcmd.WriteToFile(*config, other.kubeconfig); err != nil {
		t.Fatal(err)
	}
	return other
}

// run runs a binary as the user and returns its output.
func (u *user) run(program string, args ...string) (string, error) {
	start := time.Now()
	defer func() { u.t.Logf("%5.1f s  %s", time.Since(start).Seconds(), strings.Join(args, " ")) }()
	cmd := exec.CommandContext(u.t.Context(), program, args...)
	cmd.Env = append(os.Environ(), "KUBECONFIG="+u.kubeconfig, "MUSTER_CONFIG="+u.kubeconfig+".login")
	out, err := cmd.CombinedOutput()
	if err != nil {
		err = fmt.Errorf("%s: %w\n%s", strings.Join(args, " "), err, out)
	}
	return string(out), err
}

// must runs Helm in the namespace of Muster.
func (u *user) must(args ...string) string {
	u.t.Helper()
	out, err := u.run(u.helm, append(args, "--namespace", namespace)...)
	if err != nil {
		u.t.Fatal(err)
	}
	return out
}

func (u *user) kubectl(args ...string) string {
	u.t.Helper()
	out, err := u.run(u.local, append([]string{"kubectl"}, args...)...)
	if err != nil {
		u.t.Fatal(err)
	}
	return out
}

// up starts a cluster that ends with the test.
func up(ctx context.Context, t *testing.T, spec localcluster.Spec) *localcluster.Cluster {
	t.Helper()
	spec.Progress, spec.Disposable = t.Output(), true
	cluster, err := localcluster.Up(ctx, spec)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := cluster.Close(); err != nil {
			t.Error(err)
		}
	})
	return cluster
}
