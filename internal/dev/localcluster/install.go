package localcluster

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/dynamic"

	"muster.sh/muster/api/visibility/v1alpha1"
	"muster.sh/muster/internal/dev/chartrender"
	"muster.sh/muster/internal/dev/layer"
)

// InstallMuster deploys Muster's scheduler and operators on the real nodes as Helm would, with the chart's permissions,
// replicas and probes. The image contains this muster-local binary under the names of Muster's binaries. The cluster
// must not already run Muster's scheduler.
//
// Each scheduler replica runs on its own node and requests schedulerCPU. Without a request, a replica gets almost no CPU
// time while jobs keep the machine busy, and loses its lease.
func (c *Cluster) InstallMuster(ctx context.Context, schedulerCPU resource.Quantity) error {
	if err := c.LoadMusterImage(ctx); err != nil {
		return err
	}
	objects, err := chartObjects(schedulerCPU)
	if err != nil {
		return err
	}
	return c.steps.run(ctx, "Muster's chart", func(ctx context.Context) error {
		if err := c.Apply(ctx, objects...); err != nil {
			return err
		}
		return c.awaitMuster(ctx)
	})
}

// LoadMusterImage loads the image [chartrender.Image] on the real nodes.
func (c *Cluster) LoadMusterImage(ctx context.Context) error {
	archive := filepath.Join(c.paths.dir, "muster.tar")
	defer func() { _ = os.Remove(archive) }() // best-effort cleanup
	if err := c.writeMusterImage(archive); err != nil {
		return fmt.Errorf("build Muster's image: %w", err)
	}
	return c.LoadImage(ctx, archive)
}

// writeMusterImage writes an image with one copy of muster-local and a symbolic link to it for each Muster binary.
func (c *Cluster) writeMusterImage(archive string) error {
	const binDir = "usr/local/bin"
	binary, err := os.Open(c.plan.binary)
	if err != nil {
		return err
	}
	defer binary.Close()
	info, err := binary.Stat()
	if err != nil {
		return err
	}
	packed := archive + ".layer"
	defer func() { _ = os.Remove(packed) }()
	file, err := os.Create(packed)
	if err != nil {
		return err
	}
	w := layer.NewWriter(file, time.Time{})
	err = w.Stream(binDir+"/"+binaryName, binary, info.Size(), 0o755)
	for _, program := range []string{musterProgram, OperatorsComponent, APIComponent} {
		err = errors.Join(err, w.Link(binDir+"/"+program, binaryName))
	}
	if err := errors.Join(err, w.Close(), file.Close()); err != nil {
		return err
	}
	return layer.WriteImage(archive, chartrender.Image, v1.Config{Env: []string{"PATH=/" + binDir}}, []string{packed}, func(int64) {})
}

// chartObjects returns the objects that Helm would create. The chart's resource requests are removed, so that jobs can
// use most of a small machine.
func chartObjects(schedulerCPU resource.Quantity) ([]*unstructured.Unstructured, error) {
	objects, err := chartrender.Objects(MusterNamespace, "", "*")
	if err != nil {
		return nil, err
	}
	for _, object := range objects {
		if err := removeResources(object); err != nil {
			return nil, err
		}
		if object.GetKind() == "Deployment" && object.GetName() == "muster-scheduler" {
			if err := requestCPUOnEachNode(object, schedulerCPU); err != nil {
				return nil, err
			}
		}
	}
	return withNamespace(objects...), nil
}

// requestCPUOnEachNode spreads a Deployment's pods evenly over the nodes, and makes each pod request cpu.
func requestCPUOnEachNode(object *unstructured.Unstructured, cpu resource.Quantity) error {
	var d appsv1.Deployment
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(object.Object, &d); err != nil {
		return err
	}
	pod := &d.Spec.Template.Spec
	pod.Containers[0].Resources.Requests = corev1.ResourceList{corev1.ResourceCPU: cpu}
	pod.TopologySpreadConstraints = []corev1.TopologySpreadConstraint{{
		MaxSkew: 1, TopologyKey: corev1.LabelHostname, WhenUnsatisfiable: corev1.DoNotSchedule, LabelSelector: d.Spec.Selector,
	}}
	changed, err := runtime.DefaultUnstructuredConverter.ToUnstructured(&d)
	object.Object = changed
	return err
}

// removeResources removes the resource requests and limits from an object's pod template, if it has one.
func removeResources(object *unstructured.Unstructured) error {
	containers, found, _ := unstructured.NestedSlice(object.Object, "spec", "template", "spec", "containers")
	if !found {
		return nil
	}
	for _, c := range containers {
		delete(c.(map[string]any), "resources")
	}
	return unstructured.SetNestedSlice(object.Object, containers, "spec", "template", "spec", "containers")
}

// awaitMuster waits until Muster's Deployments and the scheduler's APIService are available.
func (c *Cluster) awaitMuster(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, readyTimeout)
	defer cancel()
	var unavailable string
	err := wait.PollUntilContextCancel(ctx, 200*time.Millisecond, true, func(ctx context.Context) (bool, error) {
		all, err := c.client.AppsV1().Deployments(MusterNamespace).List(ctx, metav1.ListOptions{})
		if err != nil {
			return false, err
		}
		unavailable = ""
		for i := range all.Items {
			if d := &all.Items[i]; !available(d) {
				unavailable = d.Name
			}
		}
		return unavailable == "", nil
	})
	if err != nil {
		return fmt.Errorf("wait for Deployment %s/%s: %w", MusterNamespace, unavailable, err)
	}
	client, err := dynamic.NewForConfig(c.config)
	if err != nil {
		return fmt.Errorf("create client: %w", err)
	}
	return awaitCondition(ctx, client, apiServiceResource, v1alpha1.APIService, "Available")
}

func available(d *appsv1.Deployment) bool {
	return d.Status.ObservedGeneration >= d.Generation && d.Status.AvailableReplicas >= *d.Spec.Replicas
}
