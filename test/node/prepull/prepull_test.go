// Package prepull tests image pre-pull on real nodes.
package prepull

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/utils/ptr"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/internal/dev/testregistry"
	"muster.sh/muster/internal/kube/schedulerclient"
	"muster.sh/muster/test/testcluster"
)

const (
	operatorsConfig = `apiVersion: config.muster.sh/v1alpha1
kind: OperatorsConfiguration
prePull: {enabled: true}
`
	// namespaces has the admission controls of a strict cluster.
	namespaces = `
---
apiVersion: v1
kind: Namespace
metadata:
  name: ann
  labels: {muster.sh/queue: default, pod-security.kubernetes.io/enforce: restricted}
---
apiVersion: v1
kind: LimitRange
metadata: {namespace: ann, name: defaults}
spec:
  limits: [{type: Container, default: {cpu: "2", memory: 128Mi}, max: {cpu: "2"}}]
---
apiVersion: v1
kind: ResourceQuota
metadata: {namespace: ann, name: two-jobs}
spec:
  hard: {requests.cpu: "4", limits.cpu: "4", limits.memory: 256Mi, pods: "10"}
---
apiVersion: v1
kind: ServiceAccount
metadata: {namespace: ann, name: job}
---
apiVersion: v1
kind: Namespace
metadata: {name: bob}
---
apiVersion: v1
kind: ServiceAccount
metadata: {namespace: bob, name: job}
`
)

type fixture struct {
	*testcluster.Cluster
	t   *testing.T
	ctx context.Context
}

func (f *fixture) must(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

// create creates a pod. In the namespace ann, the LimitRange makes the pod request all CPUs of the node.
func (f *fixture) create(namespace, name, image string) {
	f.t.Helper()
	pod := &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name},
		Spec: corev1.PodSpec{
			RestartPolicy: corev1.RestartPolicyNever, // The scheduler books no start behind a service.
			SchedulerName: f.Scheduler, ServiceAccountName: "job", ImagePullSecrets: []corev1.LocalObjectReference{{Name: "registry"}},
			SecurityContext: &corev1.PodSecurityContext{
				RunAsNonRoot: new(true), RunAsUser: ptr.To[int64](1000),
				SeccompProfile: &corev1.SeccompProfile{Type: corev1.SeccompProfileTypeRuntimeDefault},
			},
			Containers: []corev1.Container{{
				Name: "main", Image: image, ImagePullPolicy: corev1.PullIfNotPresent,
				SecurityContext: &corev1.SecurityContext{
					AllowPrivilegeEscalation: new(false), Capabilities: &corev1.Capabilities{Drop: []corev1.Capability{"ALL"}},
				},
			}},
		},
	}
	f.must(f.CreatePod(f.ctx, pod))
}

func (f *fixture) await(name, what string, holds func(*corev1.Pod) bool) {
	f.t.Helper()
	f.must(f.Pods.Await(f.ctx, name+" "+what, func(pods []*corev1.Pod) bool {
		return slices.ContainsFunc(pods, func(p *corev1.Pod) bool { return p.Name == name && holds(p) })
	}))
}

// awaitImagePulls waits until the ImagePulls of ann satisfy a condition.
func (f *fixture) awaitImagePulls(what string, holds func([]unstructured.Unstructured) bool) {
	f.t.Helper()
	pulls := f.Dynamic.Resource(v1alpha1.ImagePullResource).Namespace("ann")
	changes, err := pulls.Watch(f.ctx, metav1.ListOptions{})
	f.must(err)
	defer changes.Stop()
	for {
		all, err := pulls.List(f.ctx, metav1.ListOptions{})
		f.must(err)
		if holds(all.Items) {
			return
		}
		if _, open := <-changes.ResultChan(); !open {
			f.t.Fatalf("wait for ImagePulls until %s: got %v", what, all.Items)
		}
	}
}

func running(p *corev1.Pod) bool { return p.Status.Phase == corev1.PodRunning }

// replace deletes a running pod of ann, and returns the time from the binding of the next pod until that pod runs.
func (f *fixture) replace(old, next string) time.Duration {
	f.t.Helper()
	f.must(f.Client().CoreV1().Pods("ann").Delete(f.ctx, old, metav1.DeleteOptions{}))
	f.await(next, "is bound", testcluster.Bound)
	bound := time.Now()
	f.await(next, "runs", running)
	return time.Since(bound)
}

// pushImages starts a registry with the images public/idle:1 and ann/app:1, and gives ann a pull secret.
func (f *fixture) pushImages() (*testregistry.Registry, string) {
	program := filepath.Join(f.t.TempDir(), "idle")
	build := exec.CommandContext(f.ctx, "go", "build", "-o", program, "./testdata/idle")
	build.Env, build.Stderr = append(os.Environ(), "CGO_ENABLED=0"), os.Stderr
	f.must(build.Run())
	registry, host := f.StartRegistry(f.t)
	for repository, size := range map[string]int64{"public/idle": 1, "ann/app": 64 << 20} {
		image, err := testregistry.NewImage(program, size)
		f.must(err)
		f.must(registry.Push(repository, "1", image))
	}
	_, err := f.Client().CoreV1().Secrets("ann").Create(f.ctx, &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{Name: "registry"}, Type: corev1.SecretTypeDockerConfigJson,
		Data: map[string][]byte{corev1.DockerConfigJsonKey: testregistry.DockerConfig(host, "ann")},
	}, metav1.CreateOptions{})
	f.must(err)
	return registry, host
}

func TestBookedNodePullsAPrivateImageOnlyForItsTenant(t *testing.T) {
	slowtest.Skip(t)
	ctx := testcluster.Within(t, 5*time.Minute)
	policy, err := os.ReadFile("../../../charts/muster/files/queue-policy.yaml")
	if err != nil {
		t.Fatal(err)
	}
	f := &fixture{t: t, ctx: ctx, Cluster: testcluster.StartReal(ctx, t, testcluster.RealSpec{
		Nodes: 1, CPUs: 2, Manifest: append(policy, namespaces...), Operators: true, OperatorsConfig: operatorsConfig,
		Config: "prePull: {enabled: true}\nqueues: {bindNamespaces: true}\n",
	})}
	registry, host := f.pushImages()
	private := host + "/ann/app:1"

	f.create("ann", "first", host+"/public/idle:1")
	f.await("first", "runs", running)
	f.create("ann", "booked", private)
	f.awaitImagePulls("the booked node has the image", func(all []unstructured.Unstructured) bool {
		if len(all) != 1 {
			return false
		}
		if problem, _, _ := unstructured.NestedString(all[0].Object, "status", "problem"); problem != "" {
			t.Fatal(problem)
		}
		pulled, _, _ := unstructured.NestedInt64(all[0].Object, "status", "pulled")
		return pulled == 1
	})
	f.await("booked", "is not bound", func(p *corev1.Pod) bool { return !testcluster.Bound(p) })
	sent := registry.BlobBytes.Load()
	if sent < 64<<20 {
		t.Fatalf("the registry has sent only %d bytes", sent)
	}

	f.create("bob", "other-tenant", private)
	f.await("other-tenant", "cannot pull the image", func(p *corev1.Pod) bool {
		if running(p) {
			t.Fatal("a pod without credentials runs the private image")
		}
		return slices.ContainsFunc(p.Status.ContainerStatuses, func(s corev1.ContainerStatus) bool {
			return s.State.Waiting != nil && strings.Contains(s.State.Waiting.Reason, "ImagePull")
		})
	})
	scheduler, err := schedulerclient.New(f.RESTConfig())
	f.must(err)
	gang, err := scheduler.Gang(ctx, "ann", "Pod", "booked")
	f.must(err)
	t.Logf("the scheduler reports %+v", gang.PrePull) // The scheduler reads the status once a second.

	prePulled := f.replace("first", "booked")
	if more := registry.BlobBytes.Load() - sent; more > 0 {
		t.Errorf("the registry sent %d bytes after the pre-pull", more)
	}
	f.awaitImagePulls("none is left", func(all []unstructured.Unstructured) bool { return len(all) == 0 })
	f.must(f.Pods.Await(ctx, "no pre-pull pod is left", func(pods []*corev1.Pod) bool {
		return !slices.ContainsFunc(pods, func(p *corev1.Pod) bool { return p.Labels[v1alpha1.PrePullLabel] != "" })
	}))
	f.create("ann", "warm", private)
	warm := f.replace("booked", "warm")
	t.Logf("from bind to running: %v after a pre-pull, %v on a warm node, ratio %.2f", prePulled, warm, prePulled.Seconds()/warm.Seconds())

	bypasses, err := f.Client().CoreV1().Events("ann").List(ctx, metav1.ListOptions{FieldSelector: "reason=QuotaBypass"})
	if err != nil || len(bypasses.Items) > 0 {
		t.Errorf("got the QuotaBypass events %v and the error %v", bypasses, err)
	}
}
