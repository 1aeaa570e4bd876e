package apiclient

import (
	"context"
	"fmt"
	"net/http"
	"os"
	"sync/atomic"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/log"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/kube/lenient"
)

// Cluster is a connection to a cluster, either direct or through Muster's server.
type Cluster struct {
	client.WithWatch
	// Server is Muster's server, or nil if the connection is direct.
	Server    *Server
	Kube      kubernetes.Interface
	Namespace string
	Note      Notifier
	Config    *rest.Config

	settings atomic.Pointer[SchedulerSettings]
}

// Notifier prints a note to standard error. A nil notifier prints nothing.
type Notifier func(text string)

// Printf formats and prints a note.
func (n Notifier) Printf(format string, args ...any) {
	if n != nil {
		n(fmt.Sprintf(format, args...))
	}
}

// tolerantClient reads custom resources even if some of their fields cannot be decoded.
type tolerantClient struct {
	lenient.Client
	watcher client.WithWatch
}

// Watch watches a list. Use an unstructured list for custom resources.
func (c tolerantClient) Watch(ctx context.Context, list client.ObjectList, options ...client.ListOption) (watch.Interface, error) {
	return c.watcher.Watch(ctx, list, options...)
}

// Connect returns a connection to the selected cluster.
func (c *Caller) Connect() (*Cluster, error) {
	namespace, config, err := c.RequireCluster()
	if err != nil {
		return nil, err
	}
	config.QPS = -1 // The API server does its own rate limiting.
	config.WarningHandler = rest.NewWarningWriter(os.Stderr, rest.WarningWriterOptions{Deduplicate: true})
	config.Wrap(func(next http.RoundTripper) http.RoundTripper { return hintTransport{next, c.unreachableHint()} })
	log.SetLogger(logr.Discard()) // controller-runtime prints a warning if no logger is set.
	scheme, err := jobview.NewScheme()
	if err == nil {
		err = v1alpha1.AddToScheme(scheme)
	}
	if err != nil {
		return nil, err
	}
	objects, err := client.NewWithWatch(config, client.Options{Scheme: scheme})
	if err != nil {
		return nil, err
	}
	pods, err := kubernetes.NewForConfig(config)
	if err != nil {
		return nil, err
	}
	conn := &Cluster{WithWatch: tolerantClient{lenient.Client{Client: objects}, objects}, Kube: pods, Namespace: namespace, Note: c.Note}
	conn.Config = config
	conn.Server, err = c.Server()
	return conn, err
}

// ConfigMap returns a ConfigMap.
func (c *Cluster) ConfigMap(ctx context.Context, name client.ObjectKey) (*corev1.ConfigMap, error) {
	return c.Kube.CoreV1().ConfigMaps(name.Namespace).Get(ctx, name.Name, metav1.GetOptions{})
}
