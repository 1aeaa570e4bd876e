package jobview

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
)

// SortPods sorts pods by role, with worker-2 before worker-10. Among pods with the same role, the newest is first.
func (k *Kind) SortPods(pods []corev1.Pod) {
	slices.SortStableFunc(pods, func(a, b corev1.Pod) int {
		return cmp.Or(CompareRoles(k.Role(&a), k.Role(&b)), b.CreationTimestamp.Compare(a.CreationTimestamp.Time))
	})
}

// CompareRoles orders roles by name, and then by number.
func CompareRoles(a, b string) int {
	as, an := SplitRole(a)
	bs, bn := SplitRole(b)
	return cmp.Or(strings.Compare(as, bs), cmp.Compare(an, bn))
}

// SplitRole splits a role such as worker-2 into its name and index. The index is -1 if the role has none.
func SplitRole(role string) (string, int) {
	if dash := strings.LastIndex(role, "-"); dash >= 0 {
		if n, err := strconv.Atoi(role[dash+1:]); err == nil {
			return role[:dash], n
		}
	}
	return role, -1
}

// RoleName returns the role of a pod without the part that distinguishes its replicas, such as executor for executor-3.
func (k *Kind) RoleName(p *corev1.Pod) string {
	role, found := strings.CutSuffix(k.Role(p), "-"+nameSuffix(p))
	if !found {
		role, _ = SplitRole(role)
	}
	if k.Label == jobSetName { // The role also contains the index of the Job.
		role, _ = SplitRole(role)
	}
	return role
}

// LogPod returns the pod whose log is shown for a role. The role may omit its index. If role is empty, LogPod returns
// the lead pod, such as the driver.
func (j *Job) LogPod(pods []corev1.Pod, role string) (*corev1.Pod, error) {
	if len(pods) == 0 {
		return nil, fmt.Errorf("%s has no pods: it is %s", j.Name(), j.State)
	}
	wanted := j.Kind.lead
	switch {
	case role != "":
		wanted = []string{role}
	case len(wanted) == 0: // The kind has no lead pod.
		return &pods[0], nil
	}
	for _, w := range wanted {
		for i := range pods {
			podRole := j.Kind.Role(&pods[i])
			if podRole == w || strings.HasPrefix(podRole, w+"-") {
				return &pods[i], nil
			}
		}
	}
	const maxShown = 10
	var roles []string
	for i := range pods[:min(maxShown, len(pods))] {
		roles = append(roles, j.Kind.Role(&pods[i]))
	}
	if more := len(pods) - maxShown; more > 0 {
		roles = append(roles, fmt.Sprintf("and %d more", more))
	}
	return nil, fmt.Errorf("%s has no pod %s; its pods are %s", j.Name(), wanted[0], strings.Join(roles, ", "))
}

// CausePod returns the pod whose log explains why a job has failed: a Spark driver, or else the pod that failed first.
func (j *Job) CausePod(pods []corev1.Pod) (*corev1.Pod, error) {
	failed := first(j.Kind.InspectAll(pods), func(p *PodStatus) bool { return p.Cause.IsFailure() && !p.lost })
	if failed == nil || j.Kind.runsSpark {
		return j.LogPod(pods, "")
	}
	return &pods[slices.IndexFunc(pods, func(p corev1.Pod) bool { return p.Name == failed.Name })], nil
}

// RunsSpark reports whether the pods of the kind are a Spark driver and its executors.
func (k *Kind) RunsSpark() bool { return k.runsSpark }
