package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/dustin/go-humanize"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/remotecommand"
	"k8s.io/kubectl/pkg/util/podutils"
	"k8s.io/utils/ptr"

	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/internal/kube/chartlabels"
	"muster.sh/muster/internal/pod/podexec"
)

const (
	api, registry, scheduler = "api", "registry", "scheduler"

	runtimesName = "muster-scheduler-runtimes"
	readyTimeout = 3 * time.Minute
)

// installation is a Helm release of Muster.
type installation struct {
	*apiclient.Cluster
	config *rest.Config
	out    io.Writer
	// namespace is the release's namespace, and deployments has its Deployments by component.
	namespace   string
	deployments map[string]*appsv1.Deployment
}

// findInstallation takes the namespace from a ClusterRoleBinding, because tenants can copy the labels of a Deployment, and would
// then receive the data of all tenants.
func findInstallation(ctx context.Context, c *apiclient.Caller, out io.Writer) (*installation, error) {
	conn, err := c.Connect()
	if err != nil {
		return nil, err
	} else if conn.Server != nil {
		return nil, errors.New("this command needs the kubeconfig of a cluster administrator: pass --kubeconfig, or run muster logout")
	}
	in := &installation{Cluster: conn, out: out, deployments: map[string]*appsv1.Deployment{}}
	if _, in.config, err = c.RequireCluster(); err != nil {
		return nil, err
	}
	bindings, err := conn.Kube.RbacV1().ClusterRoleBindings().List(ctx, selecting(scheduler))
	if err != nil {
		return nil, fmt.Errorf("find Muster's namespace, which needs the permissions of a cluster administrator: %w", err)
	}
	for _, binding := range bindings.Items {
		for _, subject := range binding.Subjects {
			if in.namespace == "" || subject.Namespace == conn.Namespace {
				in.namespace = subject.Namespace
			}
		}
	}
	if in.namespace == "" {
		return nil, errors.New("the cluster has no installation of Muster's chart: install the chart first")
	}
	all, err := conn.Kube.AppsV1().Deployments(in.namespace).List(ctx, metav1.ListOptions{LabelSelector: chartlabels.Selector})
	if err != nil {
		return nil, err
	}
	for i, d := range all.Items {
		in.deployments[d.Labels[chartlabels.Component]] = &all.Items[i]
	}
	return in, nil
}

func selecting(component string) metav1.ListOptions {
	return metav1.ListOptions{LabelSelector: chartlabels.Select(component)}
}

// storesData reports whether a component has data to back up. The chart sets these variables if muster-api has any.
func (in *installation) storesData(component string) bool {
	d := in.deployments[component]
	return d != nil && (component == registry || slices.ContainsFunc(d.Spec.Template.Spec.Containers[0].Env, func(v corev1.EnvVar) bool {
		return slices.Contains([]string{"MUSTER_API_DATABASE", "MUSTER_API_DATABASE_FILE", "MUSTER_API_ARTIFACTS"}, v.Name)
	}))
}

// requireRunning returns an error if a component is installed, but cannot get a pod that provides its data.
func (in *installation) requireRunning(ctx context.Context, component string) error {
	if d := in.deployments[component]; d != nil {
		if in.storesData(component) && ptr.Deref(d.Spec.Replicas, 1) == 0 {
			return fmt.Errorf("muster-%s is scaled to 0: scale it up", component)
		}
		return nil
	}
	services, err := in.Kube.CoreV1().Services(in.namespace).List(ctx, selecting(component))
	if err == nil && slices.ContainsFunc(services.Items, func(s corev1.Service) bool { return s.Spec.Selector != nil }) {
		err = fmt.Errorf("the Deployment of muster-%s is missing: run helm upgrade", component)
	}
	return err
}

// storageFlags returns the flags that locate the registry's data. muster-api reads its variables instead, because the URL of a
// database can contain a password, and audit logs record commands.
func (in *installation) storageFlags(component string) (flags []string) {
	args := in.deployments[component].Spec.Template.Spec.Containers[0].Args
	for i, arg := range args {
		if strings.HasPrefix(arg, "--storage=") {
			flags = []string{arg}
		} else if i > 0 && args[i-1] == "--storage" {
			flags = args[i-1 : i+1]
		}
	}
	return flags
}

// readyPod waits for a ready pod of a component.
func (in *installation) readyPod(ctx context.Context, component string) (name string, err error) {
	announced := false
	err = wait.PollUntilContextTimeout(ctx, time.Second, readyTimeout, true, func(ctx context.Context) (bool, error) {
		pods, err := in.Kube.CoreV1().Pods(in.namespace).List(ctx, selecting(component))
		if err != nil {
			return false, err
		}
		for _, pod := range pods.Items {
			if name = pod.Name; pod.DeletionTimestamp == nil && podutils.IsPodReady(&pod) {
				return true, nil
			}
		}
		if !announced {
			announced = true
			fmt.Fprintf(in.out, "Waiting for muster-%s\n", component)
		}
		return false, nil
	})
	if wait.Interrupted(err) && ctx.Err() == nil {
		err = fmt.Errorf("muster-%s has no ready pod: run muster doctor", component)
	}
	return name, err
}

// run runs the subcommand backup or restore in a pod of a component.
func (in *installation) run(ctx context.Context, component string, stdin io.Reader, stdout io.Writer, args ...string) error {
	pod, err := in.readyPod(ctx, component)
	if err != nil {
		return err
	}
	executor, err := podexec.New(in.config, in.namespace, pod, corev1.PodExecOptions{
		Container: component, Command: slices.Concat([]string{"muster-" + component}, args, in.storageFlags(component)),
		Stdin: stdin != nil, Stdout: true, Stderr: true,
	})
	if err == nil {
		err = executor.StreamWithContext(ctx, remotecommand.StreamOptions{Stdin: stdin, Stdout: stdout, Stderr: in.out})
	}
	if err != nil {
		return fmt.Errorf("muster-%s %s: %w", component, args[0], err)
	}
	return nil
}

// restart replaces the pods of a component, which reads its data only at the start.
func (in *installation) restart(ctx context.Context, component string) error {
	err := in.Kube.CoreV1().Pods(in.namespace).DeleteCollection(ctx, metav1.DeleteOptions{}, selecting(component))
	if err == nil {
		_, err = in.readyPod(ctx, component)
	}
	return err
}

// progress prints the amount of a long transfer every ten seconds.
type progress struct {
	out     io.Writer
	bytes   uint64
	printed time.Time
}

// Write counts data.
func (p *progress) Write(data []byte) (int, error) {
	if p.bytes += uint64(len(data)); time.Since(p.printed) > 10*time.Second {
		p.printed = time.Now()
		fmt.Fprintf(p.out, "  %s\n", humanize.IBytes(p.bytes))
	}
	return len(data), nil
}

func (in *installation) withProgress(r io.Reader) io.Reader {
	return io.TeeReader(r, &progress{out: in.out, printed: time.Now()})
}
