package jobview

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"muster.sh/muster/internal/job/podloss"
)

// dismissed is the condition that the chart's admission policy adds to a pod that the Job controller has deleted, as for a suspension.
const dismissed = "muster.sh/Dismissed"

// defaultFailurePolicy sets a podFailurePolicy in a Job spec, so that the Job does not fail when the cluster terminates
// a pod, for example by eviction. An existing policy is kept. Kubernetes allows no policy with the podReplacementPolicy
// TerminatingOrFailed, which is also in every copy of a Job that was created without a policy.
func defaultFailurePolicy(job metav1.Object, spec map[string]any) {
	policy, _, _ := unstructured.NestedString(spec, "template", "spec", "restartPolicy")
	if policy != "Never" || spec["podFailurePolicy"] != nil || spec["podReplacementPolicy"] == "TerminatingOrFailed" {
		return
	}
	ignored := []any{map[string]any{"type": "DisruptionTarget", "status": "True"}}
	var rules []any
	// A pod that a kubelet rejects has no conditions and no exit codes, so no podFailurePolicy rule can match the pod,
	// and the pod always counts toward backoffLimit. For a Job that allows no retries, a rule on exit codes therefore
	// fails the Job, and backoffLimit only limits the number of rejected pods.
	if limit := rejectionLimit(job, spec); limit > 0 {
		spec["backoffLimit"] = limit
		ignored = append(ignored, map[string]any{"type": dismissed, "status": "True"})
		rules = append(rules, map[string]any{
			"action": "FailJob", "onExitCodes": map[string]any{"operator": "NotIn", "values": []any{int64(0)}},
		})
	}
	spec["podFailurePolicy"] = map[string]any{"rules": append([]any{map[string]any{"action": "Ignore", "onPodConditions": ignored}}, rules...)}
}

// rejectionLimit returns how many pods a Job with backoffLimit 0 may replace after a kubelet has rejected them. It
// returns 0 for other Jobs.
func rejectionLimit(job metav1.Object, spec map[string]any) int64 {
	backoffLimit, isSet, _ := unstructured.NestedNumberAsFloat64(spec, "backoffLimit")
	// No rule matches a pod that exits with 0 at its deadline either, and that pod must not run again.
	_, hasDeadline, _ := unstructured.NestedFieldNoCopy(spec, "template", "spec", "activeDeadlineSeconds")
	if !isSet || backoffLimit != 0 || spec["backoffLimitPerIndex"] != nil || hasDeadline {
		return 0
	}
	losses, limited, _ := podloss.Allowed(job) // The status reports an invalid annotation.
	if !limited {
		losses = podloss.DefaultAllowed
	}
	parallelism, _, _ := unstructured.NestedNumberAsFloat64(spec, "parallelism")
	return int64(losses) * max(int64(parallelism), 1) // After one node reboot, the kubelet can reject every pod of the Job.
}
