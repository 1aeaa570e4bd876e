package kinds

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	volcano "volcano.sh/apis/pkg/apis/scheduling/v1beta1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/pod/gpuclaim"
	"muster.sh/muster/test/testcluster"
)

// The workloads are created as with kubectl, so only their operators can pass the settings on.
func TestEachKindThatMusterRunsReadsItsSettingsFromTheSamePlace(t *testing.T) {
	slowtest.Skip(t)
	ctx, c := testcluster.Start(t, testcluster.Spec{Scheduler: testcluster.Muster, Nodes: 1, Shape: "cpu=4,memory=16Gi", Operators: true})
	const container = "{spec: {containers: [{name: %s, image: x, SHARE}]}}"
	driver := fmt.Sprintf(container, "spark-kubernetes-driver")
	for i, k := range []struct{ version, kind, spec string }{
		{"muster.sh/v1alpha1", "Notebook", "{image: x, home: {ephemeral: true}, SHARE}"},
		{"muster.sh/v1alpha1", "LightVM", "{image: x, disk: {ephemeral: true}, SHARE}"},
		{"muster.sh/v1alpha1", "Microservice", "{image: x, SHARE}"},
		{"kubeflow.org/v1", "TFJob", "{tfReplicaSpecs: {Worker: {template: " + fmt.Sprintf(container, "tensorflow") + "}}}"},
		{"sparkoperator.k8s.io/v1beta2", "SparkApplication", "{type: Scala, sparkVersion: 4.0.0, image: x, mainClass: A, " +
			"mainApplicationFile: 'local:///a.jar', executor: {}, driver: {template: " + driver + "}}"},
		{"sparkoperator.k8s.io/v1alpha1", "SparkConnect", "{sparkVersion: 4.0.0, image: x, executor: {}, server: {template: " + driver + "}}"},
	} {
		name, share := strings.ToLower(k.kind), gpuclaim.Share{Count: 1, MiB: int64(i+1) << 10}
		objects, err := testcluster.Objects(fmt.Sprintf(`---
{apiVersion: %s, kind: %s, spec: %s,
  metadata: {name: %s, namespace: default, labels: {muster.sh/queue: nlp}, annotations: {muster.sh/flavors: h100}}}`, k.version, k.kind,
			strings.ReplaceAll(k.spec, "SHARE", "resources: {limits: {muster.sh/memory-per-gpu: "+share.Memory().String()+"}}"), name))
		if err == nil {
			err = c.Apply(ctx, objects...)
		}
		isOwn := func(p *corev1.Pod) bool { return strings.HasPrefix(p.Name, name) }
		if err == nil {
			err = c.Pods.Await(ctx, name+" has a pod", func(pods []*corev1.Pod) bool { return slices.ContainsFunc(pods, isOwn) })
		}
		if err == nil {
			_, err = c.Client().ResourceV1().ResourceClaimTemplates(testcluster.Namespace).Get(ctx, share.TemplateName(), metav1.GetOptions{})
		}
		if err != nil {
			t.Fatalf("%s: %v", k.kind, err)
		}
		pod := c.Pods.List(isOwn)[0]
		if gpuclaim.IsUnconverted(&pod.Spec) || gpuclaim.OfPod(&pod.Spec)["gpu-share"] != share {
			t.Errorf("%s: the pod has the claims %v", k.kind, pod.Spec.ResourceClaims)
		}
		queue, flavors := pod.Labels[v1alpha1.QueueLabel], pod.Annotations[v1alpha1.FlavorsAnnotation]
		if name := jobview.PodGroupName(pod); name != "" {
			group, err := c.Dynamic.Resource(volcano.SchemeGroupVersion.WithResource("podgroups")).Namespace(pod.Namespace).Get(ctx, name, metav1.GetOptions{})
			if err != nil {
				t.Fatal(err)
			}
			queue, _, _ = unstructured.NestedString(group.Object, "spec", "queue")
			flavors = group.GetAnnotations()[v1alpha1.FlavorsAnnotation]
		}
		if queue != "nlp" || flavors != "h100" {
			t.Errorf("%s: the gang has the queue %q and the flavors %q", k.kind, queue, flavors)
		}
	}
}
