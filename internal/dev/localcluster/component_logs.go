package localcluster

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"strconv"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/wait"

	chart "muster.sh/muster/charts/muster"
	"muster.sh/muster/internal/dev/localcluster/node"
	"muster.sh/muster/internal/dev/localcluster/node/inside"
	"muster.sh/muster/internal/dev/localcluster/toolchain"
)

// logStore is the name of the component that stores pod logs.
const logStore = "victoria-logs"

func (b *blueprint) logStoreURL() string {
	return "http://" + net.JoinHostPort(b.net.bind, strconv.Itoa(b.ports[logStore]))
}

func (b *blueprint) logStore() component {
	return component{
		name: logStore, binary: b.tools.Program(toolchain.VictoriaLogs, "victoria-logs"), grace: 10 * time.Second,
		args: []string{
			"-storageDataPath=" + b.paths.logStore(),
			"-httpListenAddr=" + net.JoinHostPort(b.net.bind, strconv.Itoa(b.ports[logStore])), "-loggerLevel=WARN",
		},
		ready: b.probe(b.logStoreURL()+"/health", &http.Transport{}),
	}
}

// collectLogs deploys the chart's log collector, which sends pod logs from each real node to the log store.
func (c *Cluster) collectLogs(ctx context.Context) error {
	if !c.spec.Logs {
		return nil
	}
	objects := []any{&corev1.Namespace{
		TypeMeta: metav1.TypeMeta{APIVersion: "v1", Kind: "Namespace"}, ObjectMeta: metav1.ObjectMeta{Name: chart.RenderedNamespace},
	}}
	for _, o := range chart.LogCollector(c.plan.logStoreURL()) {
		if o.GetKind() != "DaemonSet" {
			objects = append(objects, o)
			continue
		}
		daemons := &appsv1.DaemonSet{}
		if err := runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, daemons); err != nil {
			return err
		}
		useNodeBinary(&daemons.Spec.Template.Spec)
		objects = append(objects, daemons)
	}
	manifests, err := unstructuredOf(objects)
	if err != nil {
		return err
	}
	return c.steps.run(ctx, "log collector", func(ctx context.Context) error {
		if err := c.Apply(ctx, manifests...); err != nil {
			return err
		}
		return c.awaitCollector(ctx)
	})
}

// useNodeBinary makes a pod run its command from the node's copy of muster-local, so that Muster's image is not needed.
func useNodeBinary(pod *corev1.PodSpec) {
	main := &pod.Containers[0]
	main.Image, main.Command[0] = node.PauseImage, "/"+main.Command[0]
	main.VolumeMounts = append(main.VolumeMounts, corev1.VolumeMount{Name: "binary", MountPath: main.Command[0], ReadOnly: true})
	pod.Volumes = append(pod.Volumes, corev1.Volume{
		Name: "binary", VolumeSource: corev1.VolumeSource{HostPath: &corev1.HostPathVolumeSource{Path: inside.Binary}},
	})
}

func (c *Cluster) awaitCollector(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, readyTimeout)
	defer cancel()
	err := wait.PollUntilContextCancel(ctx, 200*time.Millisecond, true, func(ctx context.Context) (bool, error) {
		all, err := c.client.AppsV1().DaemonSets(chart.RenderedNamespace).List(ctx, metav1.ListOptions{})
		if err != nil || len(all.Items) == 0 {
			return false, err
		}
		s := all.Items[0].Status
		return int(s.NumberReady) >= len(c.nodes) && s.ObservedGeneration >= all.Items[0].Generation, nil
	})
	if err != nil {
		return fmt.Errorf("wait for the log collector: %w", err)
	}
	return nil
}
