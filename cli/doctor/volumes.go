package doctor

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"github.com/dustin/go-humanize"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	stats "k8s.io/kubelet/pkg/apis/stats/v1alpha1"

	"muster.sh/muster/internal/kube/chartlabels"
)

// minFreeBytes is the free space below which the stores stop writing.
const minFreeBytes = 32 << 20

// volumes asks the kubelets for the free space of the components' claims. Kubelets do not measure hostPath volumes.
func (e *examination) volumes(ctx context.Context) ([]Finding, error) {
	pods, err := e.Kube.CoreV1().Pods(metav1.NamespaceAll).List(ctx, metav1.ListOptions{LabelSelector: chartlabels.Selector})
	if err != nil {
		return nil, err
	}
	var found []Finding
	summaries := map[string]*stats.Summary{}
	for _, pod := range pods.Items {
		hasClaim := slices.ContainsFunc(pod.Spec.Volumes, func(v corev1.Volume) bool { return v.PersistentVolumeClaim != nil })
		if !hasClaim || pod.Status.Phase != corev1.PodRunning {
			continue
		}
		node := pod.Spec.NodeName
		if summaries[node] == nil {
			summaries[node] = &stats.Summary{}
			body, err := e.Kube.CoreV1().RESTClient().Get().Resource("nodes").Name(node).SubResource("proxy").Suffix("stats", "summary").
				Timeout(serverTimeout).DoRaw(ctx)
			if err == nil {
				err = json.Unmarshal(body, summaries[node])
			}
			if err != nil {
				return found, fmt.Errorf("read the statistics of node %s: %w", node, err)
			}
		}
		for _, p := range summaries[node].Pods {
			if p.PodRef.UID == string(pod.UID) {
				found = append(found, fullVolumes(p.VolumeStats)...)
			}
		}
	}
	return found, nil
}

func fullVolumes(volumes []stats.VolumeStats) (found []Finding) {
	for _, v := range volumes {
		if v.PVCRef == nil || v.AvailableBytes == nil || v.CapacityBytes == nil || *v.AvailableBytes > max(*v.CapacityBytes/10, minFreeBytes) {
			continue
		}
		level, state := Warning, "almost full"
		if *v.AvailableBytes <= minFreeBytes {
			level, state = Fault, "full"
		}
		found = append(found, Finding{
			Level: level, Problem: fmt.Sprintf("The volume of claim %s/%s is %s: %s of %s are free.", v.PVCRef.Namespace, v.PVCRef.Name, state,
				humanize.IBytes(*v.AvailableBytes), humanize.IBytes(*v.CapacityBytes)),
			Fix: "Raise its size in the chart's values, or shorten the retention.",
		})
	}
	return found
}
