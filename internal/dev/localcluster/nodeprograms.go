package localcluster

import (
	"context"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/wait"

	"muster.sh/muster/internal/dev/localcluster/node"
	"muster.sh/muster/internal/dev/localcluster/node/inside"
)

// applyNodePrograms applies Muster's namespace and objects of the chart. Their pods run the node's copy of muster-local,
// so that Muster's image is not needed.
func (c *Cluster) applyNodePrograms(ctx context.Context, objects []*unstructured.Unstructured) error {
	for _, o := range objects {
		if template, found, _ := unstructured.NestedFieldNoCopy(o.Object, "spec", "template"); found {
			if err := useNodeBinary(template.(map[string]any)); err != nil {
				return err
			}
		}
	}
	return c.Apply(ctx, withNamespace(objects...)...)
}

func useNodeBinary(template map[string]any) (err error) {
	var pod corev1.PodSpec
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(template["spec"].(map[string]any), &pod); err != nil {
		return err
	}
	main := &pod.Containers[0]
	main.Image, main.Command[0] = node.PauseImage, "/"+main.Command[0]
	main.VolumeMounts = append(main.VolumeMounts, corev1.VolumeMount{Name: "binary", MountPath: main.Command[0], ReadOnly: true})
	pod.Volumes = append(pod.Volumes, corev1.Volume{
		Name: "binary", VolumeSource: corev1.VolumeSource{HostPath: &corev1.HostPathVolumeSource{Path: inside.Binary}},
	})
	template["spec"], err = runtime.DefaultUnstructuredConverter.ToUnstructured(&pod)
	return err
}

// awaitDaemonSet waits until a DaemonSet in Muster's namespace is ready on all real nodes.
func (c *Cluster) awaitDaemonSet(ctx context.Context, name string) error {
	err := wait.PollUntilContextTimeout(ctx, 200*time.Millisecond, readyTimeout, true, func(ctx context.Context) (bool, error) {
		d, err := c.client.AppsV1().DaemonSets(MusterNamespace).Get(ctx, name, metav1.GetOptions{})
		return err == nil && int(d.Status.NumberReady) >= len(c.nodes) && d.Status.ObservedGeneration >= d.Generation, err
	})
	if err != nil {
		return fmt.Errorf("wait for the DaemonSet %s: %w", name, err)
	}
	return nil
}
