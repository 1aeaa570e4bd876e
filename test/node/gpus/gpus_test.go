// Package gpus tests that real kubelets allocate the GPUs that muster-node advertises, and that the scheduler accounts
// for their NUMA zones. The GPUs and virtual functions are mocked. It also tests that muster-node configures network
// devices.
package gpus

import (
	"context"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apiresource "k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	kubeletconfig "k8s.io/kubelet/config/v1beta1"
	"k8s.io/utils/ptr"

	"muster.sh/muster/internal/dev/localcluster"
	"muster.sh/muster/internal/dev/localcluster/node"
	"muster.sh/muster/test/testcluster"
)

// Each node has two zones with four GPUs each.
const gpusPerNode = 8

type suite struct {
	ctx context.Context
	*testcluster.Cluster
}

func TestGPUs(t *testing.T) {
	ctx := testcluster.Within(t, 10*time.Minute)
	s := suite{ctx, testcluster.StartReal(ctx, t, testcluster.RealSpec{
		Nodes: 2, CPUs: 2 * runtime.NumCPU(), GPUs: gpusPerNode, Operators: true,
		Kubelet: func(k *kubeletconfig.KubeletConfiguration) { k.TopologyManagerPolicy = "single-numa-node" },
	})}
	t.Run("a container has its GPUs and no others", s.container)
	t.Run("each TensorFlow worker is placed in one zone", s.aligned)
	t.Run("pods keep their GPUs when daemons are killed", s.killed)
	t.Run("pods have virtual functions as interfaces", s.functions)
	t.Run("network devices are configured from profiles", s.network)
	t.Run("metrics name the pod that has a GPU", s.metrics)
	t.Run("an unhealthy GPU gets no pods until it recovers", s.unhealthy)
	t.Run("a node switches to DRA once no pod uses the device plugin", s.claims)
}

// pod returns a pod that requests GPUs on the given node. If nodeName is empty, Muster schedules the pod.
func (s suite) pod(name, nodeName string, gpus int64, command ...string) *corev1.Pod {
	return &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Namespace: metav1.NamespaceDefault, Name: name},
		Spec: corev1.PodSpec{
			NodeName: nodeName, SchedulerName: s.Scheduler, RestartPolicy: corev1.RestartPolicyNever, TerminationGracePeriodSeconds: ptr.To[int64](0),
			Containers: []corev1.Container{{
				Name: "main", Image: node.PauseImage, Command: command,
				Resources: corev1.ResourceRequirements{Limits: corev1.ResourceList{localcluster.GPUResource: *apiresource.NewQuantity(gpus, apiresource.DecimalSI)}},
			}},
		},
	}
}

// await waits until a pod satisfies a condition, and returns the pod.
func (s suite) await(t *testing.T, name, what string, wanted func(*corev1.Pod) bool) *corev1.Pod {
	t.Helper()
	var found *corev1.Pod
	err := s.Pods.Await(s.ctx, name+" "+what, func(pods []*corev1.Pod) bool {
		i := slices.IndexFunc(pods, func(p *corev1.Pod) bool { return p.Name == name && wanted(p) })
		if i >= 0 {
			found = pods[i]
		}
		return i >= 0
	})
	if err != nil {
		t.Fatal(err)
	}
	return found
}

func running(p *corev1.Pod) bool { return p.Status.Phase == corev1.PodRunning }

func (s suite) create(t *testing.T, pods ...*corev1.Pod) {
	t.Helper()
	for _, pod := range pods {
		if err := s.CreatePod(s.ctx, pod); err != nil {
			t.Fatal(err)
		}
	}
}

// remove deletes pods, and waits until none has GPUs.
func (s suite) remove(t *testing.T) {
	t.Helper()
	now := metav1.DeleteOptions{GracePeriodSeconds: ptr.To[int64](0)}
	if err := s.Client().CoreV1().Pods(metav1.NamespaceDefault).DeleteCollection(s.ctx, now, metav1.ListOptions{}); err != nil {
		t.Fatal(err)
	}
	if err := s.Pods.Await(s.ctx, "all pods are deleted", func(pods []*corev1.Pod) bool { return len(pods) == 0 }); err != nil {
		t.Fatal(err)
	}
}

// container checks which devices a pod sees, using the host's shell.
func (s suite) container(t *testing.T) {
	const look = "echo /dev/nvidia*; export -p"
	pod := withPrograms(s.pod("look", s.RealNodes()[0], 3, "/usr/bin/sh", "-c", look))
	s.create(t, pod)
	ended := s.await(t, "look", "has ended", testcluster.Ended)
	output, err := s.Client().CoreV1().Pods(pod.Namespace).GetLogs("look", &corev1.PodLogOptions{}).DoRaw(s.ctx)
	if err != nil {
		t.Fatal(err)
	}
	devices, variables, _ := strings.Cut(string(output), "\n")
	if n := len(strings.Fields(devices)); n != 3 || strings.Contains(devices, "*") {
		t.Errorf("the pod has the devices %s, want 3 GPUs", devices)
	}
	for _, id := range gpusOf(ended) {
		if !strings.Contains(variables, id) {
			t.Errorf("the kubelet reports %s, but the pod has\n%s", id, variables)
		}
	}
	s.remove(t)
}

// withPrograms mounts the host's binaries into a pod's containers.
func withPrograms(pod *corev1.Pod) *corev1.Pod {
	for path, at := range map[string]string{"/usr": "/usr", "/usr/lib": "/lib", "/usr/lib64": "/lib64"} {
		name := strings.Trim(strings.ReplaceAll(path, "/", "-"), "-")
		pod.Spec.Volumes = append(pod.Spec.Volumes, corev1.Volume{Name: name, VolumeSource: corev1.VolumeSource{HostPath: &corev1.HostPathVolumeSource{Path: path}}})
		pod.Spec.Containers[0].VolumeMounts = append(pod.Spec.Containers[0].VolumeMounts, corev1.VolumeMount{Name: name, MountPath: at, ReadOnly: true})
	}
	return pod
}

// gpusOf returns the GPUs that the kubelet reports for a pod.
func gpusOf(p *corev1.Pod) []string {
	var ids []string
	for _, status := range p.Status.ContainerStatuses {
		for _, r := range status.AllocatedResourcesStatus {
			for _, device := range r.Resources {
				ids = append(ids, string(device.ResourceID))
			}
		}
	}
	return ids
}

var tfJobs = schema.GroupVersionResource{Group: "kubeflow.org", Version: "v1", Resource: "tfjobs"}

// train starts a gang of four workers with the given limits.
func (s suite) train(t *testing.T, limits map[string]any) {
	t.Helper()
	worker := map[string]any{"replicas": int64(4), "template": map[string]any{"spec": map[string]any{
		"schedulerName": s.Scheduler, "terminationGracePeriodSeconds": int64(0),
		"containers": []any{map[string]any{"name": "tensorflow", "image": node.PauseImage, "resources": map[string]any{"limits": limits}}},
	}}}
	job := &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "kubeflow.org/v1", "kind": "TFJob", "metadata": map[string]any{"name": "train"},
		"spec": map[string]any{"tfReplicaSpecs": map[string]any{"Worker": worker}},
	}}
	if _, err := s.Dynamic.Resource(tfJobs).Namespace(metav1.NamespaceDefault).Create(s.ctx, job, metav1.CreateOptions{}); err != nil {
		t.Fatal(err)
	}
}

// stop ends the gang.
func (s suite) stop(t *testing.T) {
	t.Helper()
	if err := s.Dynamic.Resource(tfJobs).Namespace(metav1.NamespaceDefault).Delete(s.ctx, "train", metav1.DeleteOptions{}); err != nil {
		t.Fatal(err)
	}
	s.remove(t)
}

// aligned runs a gang whose workers each request three of a zone's four GPUs, so four workers fit on two nodes. That
// leaves one GPU in each zone. A pod that requests two GPUs must wait; with another scheduler, the kubelet would reject
// it.
func (s suite) aligned(t *testing.T) {
	s.train(t, map[string]any{localcluster.GPUResource: int64(3)})
	if err := s.Pods.Await(s.ctx, "four workers run with their GPUs", func(pods []*corev1.Pod) bool {
		return testcluster.Count(pods, func(p *corev1.Pod) bool { return running(p) && len(gpusOf(p)) == 3 }) == 4
	}); err != nil {
		t.Fatal(err)
	}
	zones := s.zonesOfGPUs(t)
	for _, p := range s.Pods.List(nil) {
		in := map[string]bool{}
		for _, id := range gpusOf(p) {
			in[zones[id]] = true
		}
		if len(in) != 1 {
			t.Errorf("%s has GPUs in several zones: %v", p.Name, in)
		}
	}
	s.RequireUnaligned(s.ctx, t, s.pod("large", "", 2), 2)
	if n := s.CountRefused(t); n > 0 {
		t.Errorf("kubelets rejected %d pods", n)
	}
	s.stop(t)
}

var topologies = schema.GroupVersionResource{Group: "topology.node.k8s.io", Version: "v1alpha2", Resource: "noderesourcetopologies"}

// zonesOfGPUs returns the zone that muster-node reports for each GPU.
func (s suite) zonesOfGPUs(t *testing.T) map[string]string {
	t.Helper()
	found := map[string]string{}
	for _, name := range s.RealNodes() {
		topology, err := s.Dynamic.Resource(topologies).Get(s.ctx, name, metav1.GetOptions{})
		if err != nil {
			t.Fatal(err)
		}
		zones, _, _ := unstructured.NestedSlice(topology.Object, "zones")
		for i := range zones {
			zone := zones[i].(map[string]any)
			attributes, _, _ := unstructured.NestedSlice(zone, "attributes")
			for _, a := range attributes {
				if a := a.(map[string]any); a["name"] == localcluster.GPUResource+".devices" {
					for id := range strings.SplitSeq(a["value"].(string), ",") {
						found[id] = fmt.Sprint(name, "/", zone["name"])
					}
				}
			}
		}
	}
	if len(found) != 2*gpusPerNode {
		t.Errorf("zones are reported for %d GPUs", len(found))
	}
	return found
}

// killed kills the daemons that track GPU allocations, while a running pod and a finished pod have GPUs.
func (s suite) killed(t *testing.T) {
	on := s.RealNodes()[0]
	s.create(t, withPrograms(s.pod("finished", on, 1, "/usr/bin/true")))
	s.await(t, "finished", "has succeeded", testcluster.Succeeded)
	s.create(t, s.pod("keeps", on, 4))
	had := gpusOf(s.await(t, "keeps", "has its GPUs", func(p *corev1.Pod) bool { return running(p) && len(gpusOf(p)) == 4 }))
	for i, daemon := range []string{"muster-node run", "kubelet", "muster-node gpus"} {
		if err := s.KillDaemon(on, daemon); err != nil {
			t.Fatal(err)
		}
		// New pods get the free GPUs, and none of the allocated GPUs.
		next := fmt.Sprint("next-", i)
		p := s.place(t, next, on, 4)
		for _, id := range gpusOf(p) {
			if slices.Contains(had, id) {
				t.Errorf("two pods have %s", id)
			}
		}
		s.delete(t, next)
	}
	s.await(t, "finished", "has still succeeded", testcluster.Succeeded)
	keeps := s.await(t, "keeps", "runs", running)
	if now := gpusOf(keeps); !slices.Equal(slices.Sorted(slices.Values(now)), slices.Sorted(slices.Values(had))) || keeps.Status.ContainerStatuses[0].RestartCount > 0 {
		t.Errorf("the pod's GPUs were %v, and are %v after %d restarts", had, now, keeps.Status.ContainerStatuses[0].RestartCount)
	}
	s.remove(t)
}

// place runs a pod on a node, and recreates it while the kubelet rejects it. Right after a daemon is killed, no GPUs
// are available, although the Node may still list them.
func (s suite) place(t *testing.T, name, on string, gpus int64) *corev1.Pod {
	t.Helper()
	for {
		err := s.AwaitGlobal(s.ctx, corev1.SchemeGroupVersion.WithResource("nodes"), on, "the node advertises its GPUs", func(u *unstructured.Unstructured) bool {
			n, _, _ := unstructured.NestedString(u.Object, "status", "allocatable", localcluster.GPUResource)
			return n == fmt.Sprint(gpusPerNode)
		})
		if err != nil {
			t.Fatal(err)
		}
		s.create(t, s.pod(name, on, gpus))
		p := s.await(t, name, "runs or is rejected", func(p *corev1.Pod) bool {
			return testcluster.Ended(p) || running(p) && len(gpusOf(p)) == int(gpus)
		})
		if !testcluster.Ended(p) {
			return p
		}
		t.Logf("refused: %s %s", p.Status.Reason, p.Status.Message)
		s.delete(t, name)
	}
}

func (s suite) delete(t *testing.T, name string) {
	t.Helper()
	now := metav1.DeleteOptions{GracePeriodSeconds: ptr.To[int64](0)}
	if err := s.Client().CoreV1().Pods(metav1.NamespaceDefault).Delete(s.ctx, name, now); err != nil {
		t.Fatal(err)
	}
	err := s.Pods.Await(s.ctx, name+" is deleted", func(pods []*corev1.Pod) bool {
		return !slices.ContainsFunc(pods, func(p *corev1.Pod) bool { return p.Name == name })
	})
	if err != nil {
		t.Fatal(err)
	}
}
