package simnode

import (
	"fmt"

	nodefast "sigs.k8s.io/kwok/kustomize/stage/node/fast"
	podfast "sigs.k8s.io/kwok/kustomize/stage/pod/fast"
	"sigs.k8s.io/kwok/pkg/apis/internalversion"
	"sigs.k8s.io/kwok/pkg/apis/v1alpha1"
	"sigs.k8s.io/yaml"
)

// podComplete is the KWOK stage that completes a pod after the duration in the pod's annotation. Pods without the
// annotation run indefinitely.
var podComplete = `
apiVersion: kwok.x-k8s.io/v1alpha1
kind: Stage
metadata:
  name: pod-complete
spec:
  resourceRef:
    apiGroup: v1
    kind: Pod
  selector:
    matchExpressions:
    - key: '.metadata.deletionTimestamp'
      operator: DoesNotExist
    - key: '.status.phase'
      operator: In
      values: [Running]
    - key: '.metadata.annotations["muster.sh/simulated-duration"]'
      operator: Exists
  delay:
    durationFrom:
      expressionFrom: '.metadata.annotations["muster.sh/simulated-duration"]'
  next:
` + finalStatus("Succeeded", "PodCompleted", 0, "Completed")

// podResize is the KWOK stage that grants the size of a VM. The API server refuses to resize a pod that reports no size. Other pods
// skip this stage, which saves a write.
const podResize = `
apiVersion: kwok.x-k8s.io/v1alpha1
kind: Stage
metadata:
  name: pod-resize
spec:
  resourceRef:
    apiGroup: v1
    kind: Pod
  selector:
    matchExpressions:
    - key: '.metadata.labels["muster.sh/lightvm"]'
      operator: Exists
    - key: '.metadata.deletionTimestamp'
      operator: DoesNotExist
    - key: '.status.phase == "Running" and .spec.containers[0].resources != .status.containerStatuses[0].resources | tostring'
      operator: In
      values: ["true"]
  next:
    statusTemplate: |
      containerStatuses:
      {{ range $i, $status := .status.containerStatuses }}
      - {{ set (deepCopy $status) "resources" (index $.spec.containers $i).resources | toJson }}
      {{ end }}
`

// finalStatus returns the status template of a pod whose containers have all exited.
func finalStatus(phase, podReason string, exitCode int, containerReason string) string {
	return fmt.Sprintf(`    statusTemplate: |
      {{ $now := Now }}
      {{ $start := or .status.startTime $now }}
      conditions:
      - lastTransitionTime: {{ $now | Quote }}
        status: "False"
        reason: %[2]s
        type: Ready
      - lastTransitionTime: {{ $now | Quote }}
        status: "False"
        reason: %[2]s
        type: ContainersReady
      containerStatuses:
      {{ range .spec.containers }}
      - image: {{ .image | Quote }}
        name: {{ .name | Quote }}
        ready: false
        restartCount: 0
        started: false
        state:
          terminated:
            exitCode: %[3]d
            finishedAt: {{ $now | Quote }}
            reason: %[4]s
            startedAt: {{ $start | Quote }}
      {{ end }}
      phase: %[1]s
`, phase, podReason, exitCode, containerReason)
}

// awaitsFinalPhase is an expression that is true for a pod that has a finalizer and has not yet succeeded or failed.
const awaitsFinalPhase = `'(.metadata.finalizers | length) > 0 and .status.phase != "Succeeded" and .status.phase != "Failed" | tostring'`

// podKill is the KWOK stage that marks a terminating pod as Failed, as a kubelet does when it kills the containers. The
// stage is needed because a Job with a podFailurePolicy removes its finalizer only from a pod that has succeeded or
// failed. Pods without a finalizer skip this stage, which saves a write.
var podKill = `
apiVersion: kwok.x-k8s.io/v1alpha1
kind: Stage
metadata:
  name: pod-kill
spec:
  resourceRef:
    apiGroup: v1
    kind: Pod
  selector:
    matchExpressions:
    - key: '.metadata.deletionTimestamp'
      operator: Exists
    - key: ` + awaitsFinalPhase + `
      operator: In
      values: ["true"]
  next:
` + finalStatus("Failed", "PodFailed", 137, "Error")

// podDelete is the KWOK stage that completes the deletion of a pod. It applies to pods that have no finalizer, or that
// have already succeeded or failed.
const podDelete = `
apiVersion: kwok.x-k8s.io/v1alpha1
kind: Stage
metadata:
  name: pod-delete
spec:
  resourceRef:
    apiGroup: v1
    kind: Pod
  selector:
    matchExpressions:
    - key: '.metadata.deletionTimestamp'
      operator: Exists
    - key: ` + awaitsFinalPhase + `
      operator: In
      values: ["false"]
  next:
    delete: true
`

// stages returns KWOK's default stages for starting nodes and pods, and Muster's stages for terminating pods. KWOK's
// default pod-complete stage is omitted, because it completes every Job pod immediately.
func stages() (map[internalversion.StageResourceRef][]*internalversion.Stage, error) {
	byResource := map[internalversion.StageResourceRef][]*internalversion.Stage{}
	for _, text := range []string{nodefast.DefaultNodeInit, podfast.DefaultPodReady, podResize, podComplete, podKill, podDelete} {
		var external v1alpha1.Stage
		if err := yaml.Unmarshal([]byte(text), &external); err != nil {
			return nil, fmt.Errorf("read KWOK stage: %w", err)
		}
		stage, err := internalversion.ConvertToInternalStage(&external)
		if err != nil {
			return nil, fmt.Errorf("convert KWOK stage %s: %w", external.Name, err)
		}
		byResource[stage.Spec.ResourceRef] = append(byResource[stage.Spec.ResourceRef], stage)
	}
	return byResource, nil
}
