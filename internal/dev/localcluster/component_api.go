package localcluster

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"time"

	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"

	"muster.sh/muster/internal/dev/sparkdist"
)

// APIComponent is the component name of muster-api. The same name is used for the muster-local subcommand that runs
// muster-api, and for the component's Kubernetes user.
const APIComponent = "muster-api"

// APIUser is a service account for trying out the HTTP API. It has the permissions of a namespace administrator in
// every namespace.
const APIUser = "local-user"

// kernels defines the Jupyter kernel that notebooks can start. The kernel's image must first be loaded onto the nodes;
// see [LoadNotebooks].
const kernels = "image: " + sparkdist.NotebookImage + "\ndisplayName: Python 3\ncpus: 100m\nmemory: 512Mi\n"

// api returns the muster-api component.
func (b *blueprint) api(spec *APISpec) (component, error) {
	kernelsDir := filepath.Join(b.paths.config(), "kernels")
	if err := errors.Join(os.MkdirAll(kernelsDir, 0o700),
		os.WriteFile(filepath.Join(kernelsDir, "python3.yaml"), []byte(kernels), 0o600)); err != nil {
		return component{}, fmt.Errorf("write the kernels of %s: %w", APIComponent, err)
	}
	address := net.JoinHostPort(b.net.bind, strconv.Itoa(b.ports[APIComponent]))
	c := component{
		name: APIComponent, binary: spec.Binary, grace: 15 * time.Second,
		args: []string{
			"--kubeconfig=" + b.paths.kubeconfig(APIComponent), "--address=" + address,
			"--database=" + filepath.Join(b.paths.apiData(), "history.db"),
			"--linger=0s", "--patience=5s", "--logging-format=text",
			"--artifacts=" + filepath.Join(b.paths.apiData(), "artifacts"), "--artifacts-address=http://" + address,
			"--kernels=" + kernelsDir, "--notebook-image=" + sparkdist.NotebookImage,
			"--spark-conf=spark.kubernetes.container.image=" + sparkdist.Spark430.ImageName(),
			"--spark-conf=spark.muster.nodeWait=15s", // No autoscaler adds nodes.
		},
		env:   []string{"GOGC="}, // use the production default, because tests measure memory usage
		ready: b.probe("http://"+address+"/readyz", &http.Transport{}),
	}
	if scheduler := b.spec.visible(); scheduler != nil {
		settings, err := parseScheduler(scheduler.Config)
		if err != nil {
			return component{}, err
		}
		if settings.Queues.BindNamespaces {
			c.args = append(c.args, "--bind-namespaces")
		}
	}
	if b.spec.Logs {
		c.args = append(c.args, "--log-store="+b.logStoreURL())
	}
	if b.spec.Metrics != nil {
		c.args = append(c.args, "--prometheus=http://"+b.private(MetricsStoreComponent))
	}
	if spec.Binary == "" {
		c.binary, c.args = b.binary, append([]string{APIComponent}, c.args...)
	}
	return c, nil
}

// usersConfig returns the scheduler's setting that the chart derives from api.enabled.
func (s *Spec) usersConfig() string {
	if s.API == nil {
		return ""
	}
	return "queues: {identifyUsers: true}"
}

// apiURL returns the URL of the HTTP API for clients outside the cluster, or "" if muster-api is disabled.
func (b *blueprint) apiURL() string {
	if b.spec.API == nil {
		return ""
	}
	return "http://" + net.JoinHostPort(loopback, strconv.Itoa(b.ports[APIComponent]))
}

// exposeAPI forwards a loopback port to the HTTP API if the cluster runs in its own network namespace.
func (c *Cluster) exposeAPI(ctx context.Context) error {
	if c.spec.API == nil || c.hub == nil {
		return nil
	}
	port := strconv.Itoa(c.plan.ports[APIComponent])
	_, err := c.hub.Forward(ctx, net.JoinHostPort(loopback, port), net.JoinHostPort(c.plan.net.bind, port))
	return err
}

// APIToken requests a token for the [APIUser] service account.
func APIToken(ctx context.Context, client kubernetes.Interface, lifetime time.Duration) (string, error) {
	response, err := client.CoreV1().ServiceAccounts(metav1.NamespaceDefault).CreateToken(ctx, APIUser, &authenticationv1.TokenRequest{
		Spec: authenticationv1.TokenRequestSpec{ExpirationSeconds: new(int64(lifetime.Seconds()))},
	}, metav1.CreateOptions{})
	if err != nil {
		return "", fmt.Errorf("request a token for the HTTP API: %w", err)
	}
	return response.Status.Token, nil
}

// apiUserObjects returns the APIUser service account and its binding.
func apiUserObjects() []any {
	role := roleName(APIUser)
	return []any{
		&corev1.ServiceAccount{TypeMeta: metav1.TypeMeta{APIVersion: "v1", Kind: "ServiceAccount"},
			ObjectMeta: metav1.ObjectMeta{Namespace: metav1.NamespaceDefault, Name: APIUser}},
		&rbacv1.ClusterRoleBinding{
			TypeMeta: rbacKind("ClusterRoleBinding"), ObjectMeta: metav1.ObjectMeta{Name: role}, RoleRef: rbacRole("ClusterRole", "admin"),
			Subjects: []rbacv1.Subject{{Kind: rbacv1.ServiceAccountKind, Namespace: metav1.NamespaceDefault, Name: APIUser}},
		},
	}
}
