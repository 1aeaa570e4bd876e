package vmspec

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"muster.sh/muster/api/v1alpha1"
)

func TestRequestedSizeIsPendingUntilItIsApplied(t *testing.T) {
	const running, stopped = v1alpha1.LightVMRunning, v1alpha1.LightVMStopped
	type status = v1alpha1.LightVMStatus
	for name, tc := range map[string]struct {
		status           status
		current, pending Size
	}{
		"new":         {status{}, Size{"4", "2Gi", "20Gi"}, Size{}},
		"applied":     {status{Phase: running, CPU: "4", Memory: "2048Mi", ClaimName: "d", DiskSize: "20Gi"}, Size{"4", "2048Mi", "20Gi"}, Size{}},
		"not applied": {status{Phase: running, CPU: "1", Memory: "2Gi", ClaimName: "d", DiskSize: "10Gi"}, Size{"1", "2Gi", "10Gi"}, Size{"4", "", "20Gi"}},
		"no limits":   {status{Phase: running, ClaimName: "d"}, Size{}, Size{"4", "2Gi", "20Gi"}},
		"rebooting":   {status{Phase: v1alpha1.LightVMStarting, CPU: "1", Memory: "2Gi"}, Size{"1", "2Gi", "20Gi"}, Size{CPU: "4"}},
		"stopped":     {status{Phase: stopped, ClaimName: "d", DiskSize: "10Gi"}, Size{"4", "2Gi", "10Gi"}, Size{Disk: "20Gi"}},
	} {
		vm := &v1alpha1.LightVM{Status: tc.status}
		vm.Spec.Resources.Limits = corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("4")}
		vm.Spec.Resources.Requests = corev1.ResourceList{corev1.ResourceMemory: resource.MustParse("2Gi")}
		vm.Spec.Disk.Size = "20Gi"
		if current, pending := CurrentSize(vm), PendingSize(vm); current != tc.current || pending != tc.pending {
			t.Errorf("%s: got the current size %v and the pending size %v", name, current, pending)
		}
		vm.Spec.Resources = CurrentResources(vm)
		if got := RequestedSize(vm); got.CPU != tc.current.CPU || PendingSize(vm).Memory != "" {
			t.Errorf("%s: the current resources have the size %v", name, got)
		}
	}
}
