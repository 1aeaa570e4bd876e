package effects

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"slices"
	"strings"

	v1 "k8s.io/api/core/v1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/ordered"
)

const (
	// maxImageGroups and maxImages limit the size of an ImagePull, and the number of pods that one gang causes.
	maxImageGroups = 8
	maxImages      = 16
	// minFreePods is the number of pods that a node must still be able to run before it is asked to pull, so that
	// pre-pull pods do not take the last pod slots.
	minFreePods = 10
)

// imageGroups returns the images of a gang by credentials, with the nodes that need them. published holds the nodes that
// are already in the gang's ImagePull. These nodes stay although their pre-pull pods have lowered the free pod slots.
func (c *Config) imageGroups(need *core.ImageNeed, published map[string]bool) []v1alpha1.ImagePullGroup {
	var groups []v1alpha1.ImagePullGroup
	for _, name := range ordered.Keys(need.Roles) {
		role := need.Roles[name]
		var nodes []string
		for node, free := range role.FreePods {
			if free >= minFreePods || free > 0 && published[node] {
				nodes = append(nodes, node)
			}
		}
		pods := []*v1.Pod{c.ExpectedPod(need.Gang, name)}
		for _, id := range role.Pods {
			pods = append(pods, c.Pod(id))
		}
		added := map[string]bool{}
		for _, pod := range pods {
			if pod == nil || len(nodes) == 0 {
				continue
			}
			group := imageGroupOf(&pod.Spec)
			if len(group.Images) == 0 || added[group.Name] {
				continue
			}
			added[group.Name] = true
			if i := slices.IndexFunc(groups, func(g v1alpha1.ImagePullGroup) bool { return g.Name == group.Name }); i >= 0 {
				groups[i].Nodes = append(groups[i].Nodes, nodes...)
			} else if len(groups) < maxImageGroups {
				group.Nodes = slices.Clone(nodes)
				groups = append(groups, group)
			}
		}
	}
	for i := range groups {
		slices.Sort(groups[i].Nodes)
		groups[i].Nodes = slices.Compact(groups[i].Nodes)
	}
	slices.SortFunc(groups, func(a, b v1alpha1.ImagePullGroup) int { return strings.Compare(a.Name, b.Name) })
	return groups
}

// imageGroupOf returns the images that the kubelet may pull for a pod, and the pod's credentials.
func imageGroupOf(spec *v1.PodSpec) v1alpha1.ImagePullGroup {
	group := v1alpha1.ImagePullGroup{
		ImagePullSecrets: spec.ImagePullSecrets, ServiceAccountName: spec.ServiceAccountName, Tolerations: spec.Tolerations,
	}
	add := func(image string, policy v1.PullPolicy) {
		if image != "" && policy != v1.PullNever && len(group.Images) < maxImages && !slices.Contains(group.Images, image) {
			group.Images = append(group.Images, image)
		}
	}
	for _, containers := range [][]v1.Container{spec.InitContainers, spec.Containers} {
		for i := range containers {
			add(containers[i].Image, containers[i].ImagePullPolicy)
		}
	}
	for i := range spec.Volumes {
		if image := spec.Volumes[i].Image; image != nil {
			add(image.Reference, image.PullPolicy)
		}
	}
	content, _ := json.Marshal(group) // cannot fail for this type
	sum := sha256.Sum256(content)
	group.Name = hex.EncodeToString(sum[:6])
	return group
}
