package sparksessions

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"net"
	"net/http"
	"time"

	sparkv1alpha1 "github.com/kubeflow/spark-operator/v2/api/v1alpha1"
	"github.com/kubeflow/spark-operator/v2/pkg/common"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/rand"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/input/quantity"
	"muster.sh/muster/internal/input/timespan"
	"muster.sh/muster/internal/spark/defaults"
	"muster.sh/muster/notebooks-api/auth"
	"muster.sh/muster/notebooks-api/problem"
	"muster.sh/muster/notebooks-api/server"
	"muster.sh/muster/notebooks-api/spark/sparkimage"
)

// CreateRequest is a request to start a session.
type CreateRequest struct {
	Address
	Key  string `header:"Idempotency-Key" maxLength:"255" pattern:"^[!-~]*$" doc:"A unique value for each session. Repeating a request with the same key does not start another session."`
	Body struct {
		Namespace      string            `json:"namespace,omitempty" doc:"The session's namespace. Defaults to your default namespace."`
		Queue          string            `json:"queue,omitempty" doc:"The queue to charge the session to."`
		Executors      int32             `json:"executors,omitempty" minimum:"1" default:"1" doc:"The minimum number of executors. The session starts once there is capacity for all of them, and keeps them."`
		MaxExecutors   int32             `json:"maxExecutors,omitempty" minimum:"0" doc:"The maximum number of executors. Additional executors start when queries need them."`
		ExecutorCores  int32             `json:"executorCores,omitempty" minimum:"0"`
		ExecutorMemory string            `json:"executorMemory,omitempty" example:"2g"`
		ServerCores    int32             `json:"serverCores,omitempty" minimum:"0"`
		ServerMemory   string            `json:"serverMemory,omitempty" example:"2g"`
		Idle           string            `json:"idleTimeout,omitempty" example:"30m" default:"1h" doc:"The session ends after it has been idle for this long. The minimum is one minute."`
		Conf           map[string]string `json:"conf,omitempty" doc:"Spark settings for the session."`
	} `nameHint:"CreateSparkSessionRequest"`
}

const (
	accountKey = "spark.kubernetes.authenticate.driver.serviceAccountName"
	// bindingKey makes the server listen on its pod's loopback address, so reaching it requires permission to forward
	// ports.
	bindingKey  = "spark.connect.grpc.binding.address"
	portKey     = "spark.connect.grpc.binding.port"
	connectPort = 15002
)

func (a *API) create(ctx context.Context, r *CreateRequest) (*SessionResponse, error) {
	caller := auth.From(ctx)
	conn, err := a.connect(ctx, r, caller)
	if err != nil {
		return nil, err
	}
	fields, err := runtime.DefaultUnstructuredConverter.ToUnstructured(conn)
	if err != nil {
		return nil, err
	}
	delete(fields, "status")
	id := sessionID(conn.Namespace, conn.Name)
	server.Note(ctx, "session", id)
	o, err := a.objects.Resource(resource).Namespace(conn.Namespace).Create(ctx, &unstructured.Unstructured{Object: fields},
		metav1.CreateOptions{FieldManager: "muster-api"})
	switch {
	case apierrors.IsAlreadyExists(err) && r.Key != "":
		if conn, err = a.find(ctx, id); err != nil {
			return nil, err
		}
		server.SkipAudit(ctx)
	case apierrors.IsNotFound(err):
		return nil, problem.New(http.StatusNotFound, "the cluster has no namespace "+conn.Namespace+", or has no CRD for SparkConnect",
			"Specify another namespace, or ask an administrator to install Muster's chart with operators.enabled.")
	case err != nil:
		return nil, problem.Of(err)
	default:
		conn = typed(o)
	}
	a.sweep(ctx, conn.Namespace)
	resp := &SessionResponse{Location: path + "/" + id, Body: newView(conn)}
	resp.Body.URL = r.url(id)
	return resp, nil
}

// sweep deletes the caller's sessions that have ended. It runs when the caller starts a new session.
func (a *API) sweep(ctx context.Context, namespace string) {
	in := a.objects.Resource(resource).Namespace(namespace)
	found, err := in.List(ctx, metav1.ListOptions{LabelSelector: v1alpha1.SparkSessionLabel})
	if err != nil {
		return // The next sweep tries again.
	}
	for i := range found.Items {
		conn := typed(&found.Items[i])
		if conn.Annotations[v1alpha1.SubmittedByAnnotation] != auth.From(ctx).Name {
			continue
		}
		if state := newView(conn).State; state == "Ended" || state == "Failed" {
			// The next sweep tries again.
			_ = in.Delete(ctx, conn.Name, metav1.DeleteOptions{Preconditions: metav1.NewUIDPreconditions(string(conn.UID))})
		}
	}
}

// connect converts a request to a SparkConnect.
func (a *API) connect(ctx context.Context, r *CreateRequest, caller *auth.Caller) (*sparkv1alpha1.SparkConnect, error) {
	body := &r.Body
	idle, err := timespan.ParseOrZero(body.Idle)
	if err != nil || idle < time.Minute {
		return nil, problem.New(http.StatusBadRequest,
			fmt.Sprintf("invalid idleTimeout %.40q: it must be a duration of at least one minute", body.Idle), "Use a value such as 30m or 8h.")
	}
	if body.MaxExecutors > 0 && body.MaxExecutors < body.Executors {
		return nil, problem.New(http.StatusBadRequest, fmt.Sprintf("maxExecutors (%d) is less than executors (%d)", body.MaxExecutors,
			body.Executors), "Raise maxExecutors, or omit it for a fixed number of executors.")
	}
	conf := maps.Clone(a.defaults)
	if conf == nil {
		conf = map[string]string{}
	}
	maps.Copy(conf, body.Conf)
	namespace := cmp.Or(body.Namespace, caller.Home())
	defaults.Peek(ctx, a.objects, namespace).AddImage(conf)
	image, account := conf[sparkimage.Key], conf[accountKey]
	version, err := sparkimage.Version(image, conf)
	if err != nil {
		return nil, err
	}
	for _, key := range []string{sparkimage.Key, sparkimage.VersionKey, accountKey, portKey} {
		delete(conf, key)
	}
	conf[bindingKey] = "127.0.0.1"
	conn := &sparkv1alpha1.SparkConnect{
		TypeMeta: metav1.TypeMeta{APIVersion: sparkv1alpha1.SchemeGroupVersion.String(), Kind: "SparkConnect"},
		ObjectMeta: metav1.ObjectMeta{
			Namespace: namespace, Name: "session-" + nameSuffix(caller.Name, namespace, r.Key),
			Labels:      map[string]string{v1alpha1.SparkSessionLabel: "true"},
			Annotations: map[string]string{v1alpha1.SubmittedByAnnotation: caller.Name, v1alpha1.IdleTimeoutAnnotation: idle.String()},
		},
		Spec: sparkv1alpha1.SparkConnectSpec{SparkVersion: version, Image: &image, SparkConf: conf},
	}
	if body.Queue != "" {
		conn.Labels[v1alpha1.QueueLabel] = body.Queue
	}
	spec := &conn.Spec
	spec.Server.SparkPodSpec = podSpec(body.ServerCores, body.ServerMemory)
	spec.Server.Template = serverTemplate(account)
	spec.Executor.SparkPodSpec = podSpec(body.ExecutorCores, body.ExecutorMemory)
	if body.MaxExecutors > body.Executors {
		spec.DynamicAllocation = &sparkv1alpha1.DynamicAllocation{Enabled: true, InitialExecutors: &body.Executors, MinExecutors: &body.Executors,
			MaxExecutors: &body.MaxExecutors}
	} else {
		spec.Executor.Instances = &body.Executors
	}
	return conn, nil
}

// nameSuffix returns the suffix of a session's name. It is deterministic for an idempotency key, and random otherwise.
func nameSuffix(user, namespace, key string) string {
	const digits = 8
	if key == "" {
		return rand.String(digits)
	}
	sum := sha256.Sum256([]byte(user + "\x00" + namespace + "\x00" + key))
	return hex.EncodeToString(sum[:])[:digits]
}

func podSpec(cores int32, memory string) sparkv1alpha1.SparkPodSpec {
	var spec sparkv1alpha1.SparkPodSpec
	if cores > 0 {
		spec.Cores = &cores
	}
	if size, ok := quantity.SparkSize(memory); ok {
		memory = size
	}
	if memory != "" {
		spec.Memory = &memory
	}
	return spec
}

// serverTemplate returns the server's pod template. Its readiness probe runs inside the pod, because the server listens
// only on loopback.
func serverTemplate(account string) *corev1.PodTemplateSpec {
	const listens = "exec 3<>/dev/tcp/127.0.0.1/15002"
	return &corev1.PodTemplateSpec{Spec: corev1.PodSpec{
		ServiceAccountName: account,
		Containers: []corev1.Container{{Name: common.SparkDriverContainerName, ReadinessProbe: &corev1.Probe{
			ProbeHandler:  corev1.ProbeHandler{Exec: &corev1.ExecAction{Command: []string{"bash", "-c", listens}}},
			PeriodSeconds: 2, TimeoutSeconds: 5,
		}}},
	}}
}

// url returns the connection URL for Spark clients. They send a token without TLS only to localhost.
func (a *Address) url(id string) string {
	host, port, err := net.SplitHostPort(a.host)
	if err != nil {
		host, port = a.host, map[bool]string{true: "443", false: "80"}[a.secure]
	}
	secure := ";use_ssl=true"
	if ip := net.ParseIP(host); !a.secure && (host == "localhost" || ip != nil && ip.IsLoopback()) {
		host, secure = "localhost", ""
	}
	return fmt.Sprintf("sc://%s/%s;%s=%s;token=%s", net.JoinHostPort(host, port), secure, sessionKey, id, a.token)
}
