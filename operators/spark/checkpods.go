package spark

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/bookkeeping"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/job/podloss"
	"muster.sh/muster/internal/kube/eventnote"
	"muster.sh/muster/internal/pod/pullpod"
	"muster.sh/muster/internal/spark/plan"
	"muster.sh/muster/internal/spark/report"
	"muster.sh/muster/internal/spark/sparkconf"
	"muster.sh/muster/operators/spark/life"
)

// checkTimeout limits how long an edit waits for a node that reports neither success nor a problem.
const checkTimeout = 5 * time.Minute

var roles = []string{sparkconf.RoleDriver, sparkconf.RoleExecutor}

// checkPod returns the check pod of a running driver for one role. If it does not exist, it has only a name.
func (r *Reconciler) checkPod(ctx context.Context, driver *corev1.Pod, role string) (*corev1.Pod, error) {
	name := fmt.Sprintf("%s-check-%s-%.5s", driver.Labels[plan.LabelAppName], role, driver.UID)
	pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: driver.Namespace, Name: name}}
	return pod, client.IgnoreNotFound(r.Client.Get(ctx, client.ObjectKeyFromObject(pod), pod))
}

// checkOnNodes lets kubelets check the images, Secrets and ConfigMaps of an edit, and stores the result in seen. An
// edit that cannot be checked is applied.
func (r *Reconciler) checkOnNodes(ctx context.Context, seen *life.Seen, driver *corev1.Pod, edit *plannedEdit) error {
	for i, planned := range edit.pods {
		pod, err := r.checkPod(ctx, driver, roles[i])
		problem, pending := "", true
		switch {
		case err != nil, pod.DeletionTimestamp != nil:
		case pod.ResourceVersion == "":
			check := pullpod.Check(planned, nodeOf(seen, driver, roles[i]), edit.owned)
			check.Name = pod.Name
			pending, err = r.createCheckPod(ctx, seen, driver, check)
		case pod.Annotations[bookkeeping.CheckedGeneration] != strconv.FormatInt(seen.App.Generation, 10), podloss.IsDisruptionTarget(pod):
			err = deleteSeen(ctx, r.Client, pod)
		default:
			problem, pending, err = r.resultOf(ctx, seen, pod)
		}
		if err != nil {
			return err
		}
		if problem != "" {
			seen.EditProblem = cmp.Or(seen.EditProblem, "the new "+roles[i]+" could not start: "+problem)
		}
		seen.CheckingEdit = seen.CheckingEdit || pending
	}
	return nil
}

// nodeOf returns a node on which the current run has a pod of the role, or else the driver's node.
func nodeOf(seen *life.Seen, driver *corev1.Pod, role string) string {
	i := slices.IndexFunc(seen.Executors, func(p corev1.Pod) bool { return p.Status.Phase == corev1.PodRunning })
	if role == sparkconf.RoleExecutor && i >= 0 {
		return seen.Executors[i].Spec.NodeName
	}
	return driver.Spec.NodeName
}

func (r *Reconciler) createCheckPod(ctx context.Context, seen *life.Seen, driver, pod *corev1.Pod) (exists bool, err error) {
	pod.Labels[plan.LabelLaunched], pod.Annotations[bookkeeping.CheckedGeneration] = "true", strconv.FormatInt(seen.App.Generation, 10)
	pod.OwnerReferences = []metav1.OwnerReference{{
		APIVersion: "v1", Kind: "Pod", Name: driver.Name, UID: driver.UID, Controller: new(true),
	}}
	refusal, err := pullpod.Create(pod, func(pod *corev1.Pod, dryRun []string) error {
		return r.Client.Create(ctx, pod, &client.CreateOptions{DryRun: dryRun})
	})
	if refusal != "" {
		r.Events.Eventf(seen.App, nil, corev1.EventTypeWarning, "SparkApplicationEditUnchecked", "Reconcile", "%s",
			eventnote.Fit("cannot check the images, Secrets and ConfigMaps of the edit: "+refusal))
	}
	return refusal == "", err
}

// mountPrefix matches the kubelet's words about a volume that exists only in the check pod.
var mountPrefix = regexp.MustCompile(`^MountVolume.SetUp failed for volume "[^"]*" : `)

// resultOf returns the result of a check pod. The kubelet keeps trying after a problem.
func (r *Reconciler) resultOf(ctx context.Context, seen *life.Seen, pod *corev1.Pod) (problem string, pending bool, err error) {
	switch state, message := pullpod.Outcome(pod); {
	case state == v1alpha1.PullDone, pod.Status.Phase != corev1.PodPending:
		return "", false, nil
	case state == v1alpha1.PullFailed:
		return jobview.Excerpt(message), false, nil
	}
	var events corev1.EventList // The pod's status does not show a volume that cannot be mounted.
	err = r.Live.List(ctx, &events, client.InNamespace(pod.Namespace),
		client.MatchingFields{"involvedObject.uid": string(pod.UID), "reason": "FailedMount"})
	if err != nil {
		return "", false, err
	}
	if len(events.Items) > 0 {
		last := slices.MaxFunc(events.Items, func(a, b corev1.Event) int { return jobview.LastSeen(&a).Compare(jobview.LastSeen(&b)) })
		return jobview.Excerpt(mountPrefix.ReplaceAllString(last.Message, "")), false, nil
	}
	rejected := report.Read(seen.App).RejectedEdit.Generation == seen.App.Generation // Silence does not lift a rejection.
	return "", rejected || seen.Now.Sub(pod.CreationTimestamp.Time) < checkTimeout, nil
}

// deleteCheckPods cleans up after a reverted edit. Other check pods are deleted with their driver.
func (r *Reconciler) deleteCheckPods(ctx context.Context, driver *corev1.Pod) error {
	for _, role := range roles {
		pod, err := r.checkPod(ctx, driver, role)
		if err == nil && pod.ResourceVersion != "" && pod.DeletionTimestamp == nil {
			err = deleteSeen(ctx, r.Client, pod)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
