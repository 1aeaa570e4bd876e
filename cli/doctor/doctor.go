// Package doctor checks a cluster for problems that prevent Muster or its users' jobs from working, and suggests a fix
// for each problem. It does not modify the cluster.
package doctor

import (
	"context"
	"fmt"
	"net"
	"regexp"
	"slices"
	"strings"
	"sync"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/kubernetes"
	volcano "volcano.sh/apis/pkg/apis/scheduling/v1beta1"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"muster.sh/muster/internal/kube/chartlabels"
)

// Level is the severity of a finding.
type Level string

const (
	// Fault is a problem that prevents Muster or some jobs from working.
	Fault Level = "Fault"
	// Warning is a condition that may cause unexpected behavior.
	Warning Level = "Warning"
	// NotChecked means that a check could not run.
	NotChecked Level = "NotChecked"
)

// Finding is one problem that a check found.
type Finding struct {
	// Check is the name of the check that reported the finding.
	Check   string `json:"check"`
	Level   Level  `json:"level"`
	Problem string `json:"problem"`
	Fix     string `json:"cure,omitempty"`
	// Forbidden reports whether a check could not run because the caller lacks a permission.
	Forbidden bool `json:"-"`
}

// Report is the result of Examine.
type Report struct {
	// Checks lists the names of the checks that were attempted.
	Checks   []string  `json:"checks"`
	Findings []Finding `json:"findings"`
}

// Count returns the number of findings with the given level.
func (r *Report) Count(level Level) int {
	n := 0
	for i := range r.Findings {
		if r.Findings[i].Level == level {
			n++
		}
	}
	return n
}

// Cluster is the cluster to check. Its clients act with the caller's permissions.
type Cluster struct {
	Kube    kubernetes.Interface
	Objects dynamic.Interface
	// Namespace is the namespace for the checks that need one, such as the dry run of a pod.
	Namespace string
	// Answers sends a request to Muster's scheduler through the API server, and returns nil if the scheduler responds.
	Answers func(context.Context) error
	// DialPod connects to a port of a pod through the API server.
	DialPod func(ctx context.Context, namespace, pod string, port int32) (net.Conn, error)
	// Preflight enables the mode for checking a cluster before installation. In this mode Muster need not be installed,
	// and the requirements of disabled components are also checked.
	Preflight bool
}

// examination holds the state of one run of the checks.
type examination struct {
	*Cluster
	// schedulers, operators and apis return the Deployments of Muster's components.
	schedulers, operators, apis func() ([]component, error)
	// installations returns the configurations of the operators.
	installations func() ([]installation, error)
	// installed reports whether Muster's scheduler is installed.
	installed func() (bool, error)
	// daemonSets returns the DaemonSets of the chart, nodes all nodes, and queueList all queues. Each function queries
	// the API server once and caches the result.
	daemonSets func() ([]appsv1.DaemonSet, error)
	nodes      func() ([]corev1.Node, error)
	queueList  func() (*unstructured.UnstructuredList, error)
}

// checks lists all checks, in the order in which their findings are reported. To cover a new component that has a
// Deployment, add one line that calls deploymentsOf. The component's DaemonSets and PersistentVolumeClaims are found
// automatically by the chart's labels. Use the method unmet to report missing requirements of the component.
var checks = []struct {
	name string
	look func(*examination, context.Context) ([]Finding, error)
}{
	{"Kubernetes", (*examination).kubernetes},
	{"Definitions", (*examination).definitions},
	{"Scheduler", (*examination).scheduler},
	{"Operators", (*examination).operator},
	{"Workloads", (*examination).missingObjects},
	{"Objects", (*examination).objects},
	{"JobAPI", deploymentsOf("api")},
	{"LogStore", deploymentsOf("logs")},
	{"SparkHistory", deploymentsOf("spark-history")},
	{"Registry", deploymentsOf("registry")},
	{"RegistryAPI", (*examination).registryAPI},
	{"MirrorTracker", deploymentsOf("mirror-tracker")},
	{"Rights", (*examination).permissions},
	{"SparkDrivers", (*examination).sparkDrivers},
	{"OtherSchedulers", (*examination).otherSchedulers},
	{"OtherOperators", (*examination).otherOperators},
	{"Queues", (*examination).queues},
	{"Flavors", (*examination).flavors},
	{"Windows", (*examination).windows},
	{"NUMAZones", (*examination).zones},
	{"Webhooks", (*examination).webhooks},
	{"Pods", (*examination).pods},
	{"Visibility", (*examination).visibility},
	{"NodeDaemons", (*examination).daemons},
	{"Colocation", (*examination).colocation},
	{"Quarantine", (*examination).quarantine},
	{"PodSecurity", (*examination).podSecurity},
	{"Platforms", (*examination).platforms},
	{"GPUs", (*examination).gpus},
	{"VMRuntime", (*examination).vmRuntime},
	{"Storage", (*examination).storage},
	{"Volumes", (*examination).volumes},
	{"Certificates", (*examination).certificates},
	{"Gateways", (*examination).gateways},
	{"Traefik", deploymentsOf("gateway")},
	{"LoadBalancers", (*examination).loadBalancers},
	{"MetalLB", deploymentsOf("load-balancer")},
	{"SetupJobs", (*examination).setupJobs},
	{"Ingress", (*examination).ingress},
	{"Monitoring", (*examination).monitoring},
	{"MetricsStore", deploymentsOf("metrics-store")},
	{"Metrics", (*examination).metrics},
	{"VMAlert", deploymentsOf("vmalert")},
	{"Alertmanager", deploymentsOf("alertmanager")},
	{"Alerts", (*examination).alerts},
}

// Examine runs the named checks, or all checks if no names are given.
func Examine(ctx context.Context, c *Cluster, names ...string) *Report {
	e := &examination{Cluster: c}
	e.schedulers = sync.OnceValues(func() ([]component, error) { return e.components(ctx, "scheduler") })
	e.operators = sync.OnceValues(func() ([]component, error) { return e.components(ctx, "operators") })
	e.apis = sync.OnceValues(func() ([]component, error) { return e.components(ctx, "api") })
	e.installations = sync.OnceValues(func() ([]installation, error) { return e.findInstallations(ctx) })
	e.installed = sync.OnceValues(func() (bool, error) { return e.isInstalled(ctx) })
	e.daemonSets = sync.OnceValues(func() ([]appsv1.DaemonSet, error) {
		all, err := c.Kube.AppsV1().DaemonSets(metav1.NamespaceAll).List(ctx, metav1.ListOptions{LabelSelector: chartlabels.Selector})
		if err != nil {
			return nil, err
		}
		return all.Items, nil
	})
	e.queueList = sync.OnceValues(func() (*unstructured.UnstructuredList, error) {
		return e.Objects.Resource(volcano.SchemeGroupVersion.WithResource("queues")).List(ctx, metav1.ListOptions{})
	})
	e.nodes = sync.OnceValues(func() ([]corev1.Node, error) {
		all, err := c.Kube.CoreV1().Nodes().List(ctx, metav1.ListOptions{})
		if err != nil {
			return nil, err
		}
		return all.Items, nil
	})
	r := &Report{Findings: []Finding{}}
	for _, check := range checks {
		if len(names) > 0 && !slices.Contains(names, check.name) {
			continue
		}
		r.Checks = append(r.Checks, check.name)
		found, err := check.look(e, ctx)
		if err != nil {
			found = append(found, notChecked(err))
		}
		for _, f := range found {
			f.Check, f.Problem = check.name, doubleStop.ReplaceAllString(f.Problem, "$1")
			r.Findings = append(r.Findings, f)
		}
	}
	return r
}

// doubleStop matches the end of a sentence that quotes another sentence.
var doubleStop = regexp.MustCompile(`([^.][.?])\.$`)

// notChecked returns the finding for a check that failed with an error.
func notChecked(err error) Finding {
	f := Finding{Level: NotChecked, Problem: err.Error(), Fix: "Try again."}
	if apierrors.IsForbidden(err) || apierrors.IsUnauthorized(err) || apierrors.IsMethodNotSupported(err) { // muster-api only reads.
		f.Fix, f.Forbidden = "Run muster doctor with an administrator's kubeconfig.", true
	}
	return f
}

// list formats names for a sentence. It shows the first three names and counts the rest.
func list(names []string) string {
	const maxNames = 3
	switch n := len(names); {
	case n == 0:
		return ""
	case n == 1:
		return names[0]
	case n > maxNames:
		return fmt.Sprintf("%s and %d more", strings.Join(names[:maxNames], ", "), n-maxNames)
	default:
		return strings.Join(names[:n-1], ", ") + " and " + names[n-1]
	}
}
