package demo

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"time"

	sparkv1beta2 "github.com/kubeflow/spark-operator/v2/api/v1beta2"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/dynamic/dynamicinformer"
	"k8s.io/client-go/tools/cache"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"
	volcano "volcano.sh/apis/pkg/apis/scheduling/v1beta1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/demo"
)

var (
	applicationResource = sparkv1beta2.SchemeGroupVersion.WithResource("sparkapplications")
	reservationResource = v1alpha1.ReservationResource
	queueResource       = volcano.SchemeGroupVersion.WithResource("queues")
)

// pods is the size of each application's driver and executors. The size is the smallest that Spark allows, so that the
// demo fits next to other workloads.
var pods = demo.Size{DriverCPU: resource.MustParse("200m"), ExecutorCPU: resource.MustParse("200m"), Heap: "512m", Executors: 2}

// overhead is the memory that Spark requests in addition to the heap, in bytes.
const overhead = 384 << 20

// podMemory returns the memory request of each pod.
func podMemory() string {
	heap := resource.MustParse("512Mi")
	heap.Add(*resource.NewQuantity(overhead, resource.BinarySI))
	return heap.String()
}

// stage is the environment in which the applications run: a namespace and a queue of the same name.
type stage struct {
	*Cluster
	Options
	name    string
	apps    []demo.Application
	board   *demo.Board
	watcher *watcher
}

const (
	account        = "spark"
	program        = "program"
	programDir     = "/opt/muster-demo"
	sparkUID       = 185 // The user in the official Spark images.
	cleanupTimeout = 2 * time.Minute
)

// prepare creates everything except the applications. The caller must clean up a non-nil stage even if prepare returns
// an error.
func (c *Cluster) prepare(ctx context.Context, o Options) (*stage, error) {
	namespace := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{GenerateName: "muster-demo-"}}
	if err := c.Objects.Create(ctx, namespace); err != nil {
		return nil, fmt.Errorf("create a namespace: %w", err)
	}
	s := &stage{Cluster: c, Options: o, name: namespace.Name, watcher: newWatcher()}
	for _, question := range demo.Questions[:applications] {
		s.apps = append(s.apps, demo.Application{Question: question, Size: pods})
	}
	s.board = demo.NewBoard(s.apps)
	s.board.Observe = s.watcher.observe
	objects, err := s.objects()
	if err != nil {
		return s, err
	}
	for _, object := range objects {
		if err := c.Objects.Create(ctx, object); err != nil {
			return s, fmt.Errorf("create %T %s: %w", object, object.GetName(), err)
		}
	}
	return s, nil
}

// objects returns the objects that the applications need: the Python program, a service account that may create
// executors, and the queue. The queue has no guaranteed (deserved) resources. The demo therefore never preempts pods of
// other queues, and other queues can preempt all of the demo's pods.
func (s *stage) objects() ([]client.Object, error) {
	code, err := fs.ReadFile(demo.App(), demo.Program)
	if err != nil {
		return nil, err
	}
	quota := pods.DriverCPU.DeepCopy()
	quota.Mul(int64(atOnce * pods.Members()))
	zero := map[string]any{"cpu": "0", "memory": "0"}
	meta := metav1.ObjectMeta{Namespace: s.name, Name: account}
	return []client.Object{
		&unstructured.Unstructured{Object: map[string]any{
			"apiVersion": volcano.SchemeGroupVersion.String(), "kind": "Queue",
			"metadata": map[string]any{"name": s.name, "annotations": map[string]any{v1alpha1.QueueNamespacesAnnotation: s.name}},
			"spec":     map[string]any{"capability": map[string]any{"cpu": quota.String()}, "deserved": zero},
		}},
		&corev1.ConfigMap{ObjectMeta: metav1.ObjectMeta{Namespace: s.name, Name: program}, Data: map[string]string{demo.Program: string(code)}},
		&corev1.ServiceAccount{ObjectMeta: meta},
		&rbacv1.Role{ObjectMeta: meta, Rules: []rbacv1.PolicyRule{{
			APIGroups: []string{""}, Resources: []string{"pods", "services", "configmaps", "persistentvolumeclaims"},
			Verbs: []string{"create", "get", "list", "watch", "update", "patch", "delete", "deletecollection"},
		}}},
		&rbacv1.RoleBinding{
			ObjectMeta: meta, RoleRef: rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "Role", Name: account},
			Subjects: []rbacv1.Subject{{Kind: rbacv1.ServiceAccountKind, Namespace: s.name, Name: account}},
		},
	}, nil
}

// application returns a SparkApplication that also meets the restricted Pod Security level.
func (s *stage) application(app demo.Application) *sparkv1beta2.SparkApplication {
	pod := sparkv1beta2.SparkPodSpec{
		Cores: ptr.To[int32](1), Memory: &app.Heap, ServiceAccount: new(account),
		PodSecurityContext: &corev1.PodSecurityContext{
			RunAsNonRoot: new(true), RunAsUser: ptr.To[int64](sparkUID),
			SeccompProfile: &corev1.SeccompProfile{Type: corev1.SeccompProfileTypeRuntimeDefault},
		},
		SecurityContext: &corev1.SecurityContext{
			AllowPrivilegeEscalation: new(false), Capabilities: &corev1.Capabilities{Drop: []corev1.Capability{"ALL"}},
		},
	}
	driver := pod
	driver.ConfigMaps = []sparkv1beta2.NamePath{{Name: program, Path: programDir}}
	javaOptions := new("-XX:TieredStopAtLevel=1 -XX:+UseSerialGC") // Short jobs finish sooner with these options.
	return &sparkv1beta2.SparkApplication{
		ObjectMeta: metav1.ObjectMeta{Namespace: s.name, Name: app.Name},
		Spec: sparkv1beta2.SparkApplicationSpec{
			Type: sparkv1beta2.SparkApplicationTypePython, Mode: sparkv1beta2.DeployModeCluster,
			SparkVersion: s.SparkVersion, Image: &s.Image, ImagePullPolicy: ptr.To(string(corev1.PullIfNotPresent)),
			MainApplicationFile: ptr.To("local://" + programDir + "/" + demo.Program), Arguments: []string{app.Name, fmt.Sprint(flights)},
			RestartPolicy:         sparkv1beta2.RestartPolicy{Type: sparkv1beta2.RestartPolicyNever},
			BatchSchedulerOptions: &sparkv1beta2.BatchSchedulerConfiguration{Queue: &s.name},
			// Wait for all executors, even if they are slow to start.
			SparkConf: map[string]string{
				"spark.scheduler.minRegisteredResourcesRatio": "1", "spark.scheduler.maxRegisteredResourcesWaitingTime": "180s",
			},
			Driver: sparkv1beta2.DriverSpec{SparkPodSpec: driver, CoreRequest: new(app.DriverCPU.String()), JavaOptions: javaOptions},
			Executor: sparkv1beta2.ExecutorSpec{
				SparkPodSpec: pod, Instances: new(int32(app.Executors)), CoreRequest: new(app.ExecutorCPU.String()), JavaOptions: javaOptions,
			},
		},
	}
}

func (c *Cluster) informer(gvr schema.GroupVersionResource, namespace string) cache.SharedIndexInformer {
	return dynamicinformer.NewFilteredDynamicInformer(c.Dynamic, gvr, namespace, 0, cache.Indexers{}, nil).Informer()
}

func (s *stage) watch(gvr schema.GroupVersionResource) cache.SharedIndexInformer {
	return s.informer(gvr, s.name)
}

// cleanUp deletes everything that the demo created, unless Keep is set. It also runs after an interrupt.
func (s *stage) cleanUp(ctx context.Context, out *demo.Console) error {
	if s.Keep {
		out.Print(fmt.Sprintf("\nThe demo's objects were kept: muster jobs --namespace %[1]s\nTo delete them: kubectl delete namespace/%[1]s "+
			"queues.scheduling.volcano.sh/%[1]s\n", s.name))
		return nil
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), cleanupTimeout)
	defer cancel()
	out.Logf("removing namespace %s and its queue", s.name)
	namespaces := s.Kube.CoreV1().Namespaces()
	err := namespaces.Delete(ctx, s.name, metav1.DeleteOptions{})
	if err == nil {
		err = wait.PollUntilContextCancel(ctx, time.Second, true, func(ctx context.Context) (bool, error) {
			_, err := namespaces.Get(ctx, s.name, metav1.GetOptions{})
			return apierrors.IsNotFound(err), nil
		})
	}
	queue := s.Dynamic.Resource(queueResource).Delete(context.WithoutCancel(ctx), s.name, metav1.DeleteOptions{})
	if apierrors.IsNotFound(queue) {
		queue = nil
	}
	if err = errors.Join(err, queue); err != nil {
		return fmt.Errorf("remove namespace and queue %s: %w", s.name, err)
	}
	return nil
}
