package localcluster_test

import (
	"context"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/internal/dev/localcluster"
	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/test/testcluster"
)

const vmWithGPU = `
apiVersion: muster.sh/v1alpha1
kind: IPPool
metadata: {name: fixed}
spec: {subnet: 192.168.88.224/27}
---
apiVersion: muster.sh/v1alpha1
kind: LightVM
metadata: {name: gpu, namespace: default}
spec:
  address: {pool: fixed, ip: 192.168.88.230}
  resources: {limits: {cpu: 500m, memory: 256Mi, nvidia.com/gpu: 1}}
`

func TestOneClusterRunsTheExampleJobAndAVMWithDiskGPUAndFixedAddress(t *testing.T) {
	slowtest.Skip(t)
	dir := t.TempDir()
	if missing := localcluster.MissingForNodes(t.Context(), dir); len(missing) > 0 {
		t.Skip(missing)
	}
	ctx, cluster := start(t, localcluster.Spec{
		Dir: dir, Nodes: 1, NodeGPUs: 1, FixedAddresses: true, DefaultStorageClass: true,
		Schedulers: []localcluster.SchedulerSpec{localcluster.MusterScheduler()}, Operators: &localcluster.OperatorsSpec{},
	})
	for _, build := range []func(context.Context) (string, error){localcluster.ShellImage, localcluster.MachineImage} {
		archive, err := build(ctx)
		if err != nil {
			t.Fatal(err)
		}
		if err := cluster.LoadImage(ctx, archive); err != nil {
			t.Fatal(err)
		}
	}
	objects, err := testcluster.Objects(vmWithGPU)
	if err != nil {
		t.Fatal(err)
	}
	if err := cluster.Apply(ctx, append(objects, testcluster.Examples(t, "../../../docs/getting-started/install.md", "Job")...)...); err != nil {
		t.Fatal(err)
	}

	client := cluster.Client()
	await(ctx, t, "the Job has succeeded", func(ctx context.Context) (bool, error) {
		job, err := client.BatchV1().Jobs("default").Get(ctx, "hello", metav1.GetOptions{})
		return err == nil && job.Status.Succeeded == 2, err
	})
	await(ctx, t, "the VM is ready at its address", func(ctx context.Context) (bool, error) {
		pods, err := client.CoreV1().Pods("default").List(ctx, metav1.ListOptions{FieldSelector: "status.podIP=192.168.88.230"})
		return err == nil && len(pods.Items) == 1 && pods.Items[0].Status.ContainerStatuses[0].Ready, err
	})
}
