// Package components exports the readiness and the claims of the chart's workloads, so that one alert covers all of them.
package components

import (
	"context"

	"github.com/prometheus/client_golang/prometheus"
	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	informers "k8s.io/client-go/informers/apps/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/cache"
	"k8s.io/utils/ptr"

	"muster.sh/muster/internal/kube/chartlabels"
)

var (
	readyPods   = prometheus.NewDesc("muster_component_ready_pods", "Ready pods of a workload of the chart.", []string{"component"}, nil)
	desiredPods = prometheus.NewDesc("muster_component_desired_pods", "Desired pods of a workload of the chart.", []string{"component"}, nil)
	claimInfo   = prometheus.NewDesc("muster_component_claim_info", "A claim that a workload of the chart mounts.", []string{"claim"}, nil)
)

// Watch returns a collector for the workloads in Muster's own namespaces. Tenants can copy the labels in other namespaces.
func Watch(ctx context.Context, client kubernetes.Interface, namespaces []string) prometheus.Collector {
	own := func(o *metav1.ListOptions) { o.LabelSelector = chartlabels.Selector }
	var all []cache.SharedIndexInformer
	for _, namespace := range namespaces {
		all = append(all, informers.NewFilteredDeploymentInformer(client, namespace, 0, nil, own),
			informers.NewFilteredDaemonSetInformer(client, namespace, 0, nil, own))
	}
	for _, informer := range all {
		go informer.RunWithContext(ctx)
	}
	return prometheus.CollectorFunc(func(out chan<- prometheus.Metric) {
		var workloads []any
		for _, informer := range all {
			workloads = append(workloads, informer.GetStore().List()...)
		}
		collect(workloads, out)
	})
}

func collect(workloads []any, out chan<- prometheus.Metric) {
	ready, desired, claims := map[string]int32{}, map[string]int32{}, map[string]int32{}
	for _, workload := range workloads {
		switch w := workload.(type) {
		case *appsv1.Deployment:
			ready[w.Name], desired[w.Name] = w.Status.ReadyReplicas, ptr.Deref(w.Spec.Replicas, 1)
			for _, volume := range w.Spec.Template.Spec.Volumes {
				if claim := volume.PersistentVolumeClaim; claim != nil {
					claims[w.Namespace+"/"+claim.ClaimName] = 1
				}
			}
		case *appsv1.DaemonSet:
			if w.Status.DesiredNumberScheduled > 0 { // An autoscaler can remove all GPU nodes.
				ready[w.Name], desired[w.Name] = w.Status.NumberReady, w.Status.DesiredNumberScheduled
			}
		}
	}
	for desc, values := range map[*prometheus.Desc]map[string]int32{readyPods: ready, desiredPods: desired, claimInfo: claims} {
		for label, value := range values {
			out <- prometheus.MustNewConstMetric(desc, prometheus.GaugeValue, float64(value), label)
		}
	}
}
