package queues

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/kube/schedulerclient"
	"muster.sh/muster/operators/lightvm"
	"muster.sh/muster/test/testcluster"
)

func TestQueuesHaveQuotasForFlavors(t *testing.T) {
	const flavorsGuide = "../../../docs/concepts/flavors.md"
	ctx, c := testcluster.Start(t, testcluster.Spec{Scheduler: testcluster.Muster, Nodes: 4, Shape: "cpu=16,memory=64Gi,nvidia.com/gpu=6"})
	s := &fixture{t: t, ctx: ctx, c: c}
	nodes, err := c.Client().CoreV1().Nodes().List(ctx, metav1.ListOptions{})
	s.must(err)
	for i, label := range []string{
		`"nvidia.com/gpu.product":"NVIDIA-A100-SXM4-40GB"`, `"nvidia.com/gpu.product":"NVIDIA-H100-80GB-HBM3"`,
		`"node-type":"on-demand"`, `"node-type":"spot"`,
	} {
		s.patch("nodes", nodes.Items[i].Name, `{"metadata":{"labels":{`+label+`}}}`)
	}
	s.apply(flavorsGuide, "Flavor", "Queue")
	s.apply("../../../docs/admin/migrate.md", "Flavor", "Queue")
	s.must(c.Outage(ctx, testcluster.MusterComponent)) // The restarted scheduler has all these objects before it places a pod.
	runsOn := func(prefix string, pods, node int) {
		t.Helper()
		s.run(prefix, pods)
		if all := c.Pods.List(has(prefix)); testcluster.Count(all, func(p *corev1.Pod) bool { return p.Spec.NodeName == nodes.Items[node].Name }) != pods {
			t.Fatalf("%s runs on %s, want %s", prefix, all[0].Spec.NodeName, nodes.Items[node].Name)
		}
	}

	for i, node := range []int{1, 0} {
		job := testcluster.Examples(t, flavorsGuide, "Job")[0]
		job.SetName(fmt.Sprint("tune", i))
		job.SetAnnotations(map[string]string{v1alpha1.FlavorsAnnotation: "spot"})
		s.must(c.Apply(ctx, job))
		s.awaitEvent(job.GetName(), "SettingIgnored", "in its pod template")
		runsOn(job.GetName()+"-", 2, node)
	}
	s.applyText(`{apiVersion: v1, kind: Pod, metadata: {name: selecting, namespace: default, labels: {muster.sh/queue: vision}},
 spec: {schedulerName: muster, nodeSelector: {nvidia.com/gpu.product: NVIDIA-H100-80GB-HBM3},
 containers: [{name: main, image: none, resources: {limits: {nvidia.com/gpu: 1}}}]}}`)
	s.awaitEvent("selecting", "GangOverQuota", "1 h100 GPU in queue vision")
	s.must(c.Dynamic.Resource(v1alpha1.FlavorResource).Delete(ctx, "h100", metav1.DeleteOptions{}))
	runsOn("selecting", 1, 1)

	submit := func(name string, cpus int) {
		s.applyText(fmt.Sprintf(`{apiVersion: v1, kind: Pod, metadata: {name: %s, namespace: default, labels: {muster.sh/queue: team},
 annotations: {muster.sh/flavors: "spot,on-demand"}},
 spec: {schedulerName: muster, containers: [{name: main, image: none, resources: {requests: {cpu: %d}}}]}}`, name, cpus))
	}
	submit("first", 8)
	runsOn("first", 1, 3)
	s.resizeNeedsQuotaInItsFlavor(c.Pods.List(has("first"))[0])
	submit("second", 5)
	runsOn("second", 1, 2)
	submit("third", 2)
	s.awaitEvent("third", "GangOverQuota", "13 of the queue's 14")
}

// resizeNeedsQuotaInItsFlavor resizes a pod as the VM operator does. The queue has one more CPU in the pod's flavor, and
// several in another.
func (s *fixture) resizeNeedsQuotaInItsFlavor(pod *corev1.Pod) {
	scheduler, err := schedulerclient.New(s.c.RESTConfig())
	s.must(err)
	quota, admitted := lightvm.Quota{Scheduler: scheduler}, errors.New("admitted")
	pod = pod.DeepCopy()
	pod.Labels[v1alpha1.LightVMLabel] = pod.Name
	// The API of the restarted scheduler becomes available later than its scheduling loop.
	s.must(wait.PollUntilContextCancel(s.ctx, 100*time.Millisecond, true, func(ctx context.Context) (bool, error) {
		_, err := scheduler.Queue(ctx, "team")
		return err == nil, nil
	}))
	for more, want := range map[int64]error{1: admitted, 2: nil} {
		if reason, err := quota.Admit(s.ctx, pod, cpus(more), func() error { return admitted }); !errors.Is(err, want) {
			s.t.Errorf("%d more CPUs: got %v with the reason %q, want %v", more, err, reason, want)
		}
	}
}
