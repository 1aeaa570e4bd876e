// Package drivers locates the web UIs of Spark drivers, for callers who could also reach them with kubectl.
//
// Connections go through package tunnel, so a caller cannot make this server connect to anything but the pod that
// Kubernetes names.
package drivers

import (
	"context"
	"fmt"
	"net/http"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/spark/sparkconf"
	"muster.sh/muster/notebooks-api/auth"
	"muster.sh/muster/notebooks-api/problem"
	"muster.sh/muster/notebooks-api/tunnel"
)

// Jobs finds jobs and their pods with the caller's permissions.
type Jobs interface {
	Open(ctx context.Context, id string) (*jobview.Job, error)
	OpenRun(ctx context.Context, id string) (*jobview.Job, error)
	Pods(ctx context.Context, job *jobview.Job) ([]corev1.Pod, error)
}

// Access authorizes callers.
type Access interface {
	May(ctx context.Context, verb string, of schema.GroupResource, namespace string) (bool, error)
}

// Drivers locates and connects to the drivers of Spark jobs.
type Drivers struct {
	Jobs
	Access
	// Transport connects to the hosts that Find returns.
	Transport http.RoundTripper
}

// New returns a Drivers that connects through dialer.
func New(jobs Jobs, access Access, dialer *tunnel.Dialer) *Drivers {
	const (
		maxConns      = 6
		headerTimeout = 30 * time.Second
	)
	transport := dialer.Transport()
	transport.MaxConnsPerHost, transport.ResponseHeaderTimeout, transport.DisableCompression = maxConns, headerTimeout, false
	return &Drivers{jobs, access, transport}
}

// MaySee returns a problem unless the job has a UI, and the caller could reach it with kubectl port-forward.
func (d *Drivers) MaySee(ctx context.Context, job *jobview.Job) error {
	if !job.Kind.HasUI {
		return conflict(fmt.Sprintf("a %s has no Spark UI", job.Kind.API), "Only Spark applications have one.")
	}
	namespace := job.Object.GetNamespace()
	allowed, err := d.May(ctx, "create", schema.GroupResource{Resource: "pods/portforward"}, namespace)
	if err == nil && !allowed {
		err = problem.New(http.StatusForbidden,
			fmt.Sprintf("%s may not forward ports of pods in namespace %s, which is required to reach drivers", auth.From(ctx).Name, namespace),
			"Ask an administrator of the namespace for permission, for example through the Kubernetes role edit.")
	}
	return err
}

// Find returns the URL host of the UI of a job's running driver, if the caller may see it. It checks the pod's owner,
// because any pod in the namespace can have the driver's labels.
func (d *Drivers) Find(ctx context.Context, job *jobview.Job) (host string, err error) {
	if err := d.MaySee(ctx, job); err != nil {
		return "", err
	}
	pods, err := d.Pods(ctx, job)
	if err != nil {
		return "", err
	}
	driver, err := job.LogPod(pods, sparkconf.RoleDriver)
	if err != nil {
		return "", conflict(err.Error(), "Try again when the job is running.")
	}
	port := sparkconf.UIPort(driver)
	switch {
	case !belongs(driver, job.Object.GetUID()):
		return "", conflict(fmt.Sprintf("pod %s does not belong to this job", driver.Name),
			"Delete the pod, or remove the label "+job.Kind.Label+" from it.")
	case driver.Status.Phase != corev1.PodRunning:
		return "", conflict(fmt.Sprintf("the driver is not running: its pod is %s", driver.Status.Phase), "Try again when the job is running.")
	case port == 0:
		return "", conflict(fmt.Sprintf("pod %s has no port named %s", driver.Name, sparkconf.UIPortName),
			"Do not set spark.ui.enabled to false.")
	}
	pod := types.NamespacedName{Namespace: driver.Namespace, Name: driver.Name}
	return tunnel.Address(ctx, pod, string(driver.UID), int(port)), nil
}

func conflict(title, fix string) error { return problem.New(http.StatusConflict, title, fix) }

func belongs(pod *corev1.Pod, job types.UID) bool {
	owner := metav1.GetControllerOf(pod)
	return pod.UID == job || owner != nil && owner.UID == job
}
