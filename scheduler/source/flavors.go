package source

import (
	"maps"
	"slices"

	batchv1 "k8s.io/api/batch/v1"
	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/kube/flavors"
	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/cluster"
	"muster.sh/muster/scheduler/gang"
	"muster.sh/muster/scheduler/queue"
)

var flavorAPI = customAPI{
	resource: v1alpha1.FlavorResource,
	set: func(c *collector, u *unstructured.Unstructured) {
		var f v1alpha1.Flavor
		if err := decode(u, &f); err != nil {
			c.request(complaint{"Cannot read a Flavor", u.GetName(), err})
			return
		}
		c.flavors[f.Name] = f.Spec.NodeLabels
		c.emitNodes()
	},
	gone: func(c *collector, u *unstructured.Unstructured) {
		delete(c.flavors, u.GetName())
		c.emitNodes()
	},
	none: func(c *collector) {
		clear(c.flavors)
		c.emitNodes()
	},
}

// addFlavor sets the fields of a node that determine its pool.
func (c *collector) addFlavor(n *cluster.Node) {
	if len(c.flavors) > 0 {
		n.Flavor, n.GPUModel = c.flavors.Of(n.Labels), flavors.GPUModel(n.Labels)
		n.Counted = c.counted[n.Flavor]
	}
}

// countFlavors finds the resources other than GPUs that queues name in each flavor. Only pods that request GPUs or such a
// resource are confined to one flavor.
func (c *collector) countFlavors() {
	counted := map[string][]string{}
	for _, s := range c.queues {
		for _, l := range []queue.Limits{s.Capability, s.Deserved, s.MaxNonPreemptible, s.Guarantee.Extra} {
			for _, a := range l {
				name, flavor := resource.CutFlavor(a.Name)
				if name = c.devices.Canonical(name); flavor != "" && !resource.IsGPU(name) && !slices.Contains(counted[flavor], name) {
					counted[flavor] = append(counted[flavor], name)
					slices.Sort(counted[flavor])
				}
			}
		}
	}
	if !maps.EqualFunc(counted, c.counted, slices.Equal) {
		c.counted = counted
		c.emitNodes()
	}
}

// noticeJobFlavors warns about a list of flavors that a Job has, but its pods do not.
func (c *collector) noticeJobFlavors(job *batchv1.Job, template *v1.Pod) {
	var notes []string
	for _, key := range []string{v1alpha1.FlavorsAnnotation, v1alpha1.ElasticFlavorsAnnotation} {
		if list := job.Annotations[key]; list != "" && list != template.Annotations[key] && c.ours(template) {
			notes = append(notes, "annotation "+key+" has no effect on a Job; create the Job again with the annotation in its pod template")
		}
	}
	about := gang.Object{APIVersion: "batch/v1", Kind: "Job", Namespace: job.Namespace, Name: job.Name, UID: string(job.UID)}
	c.notice(about, job.ResourceVersion, notes)
}

// noticePodFlavors warns about an edit of the flavors on a pod whose gang is declared by another object.
func (c *collector) noticePodFlavors(p *pod, before *v1.Pod) {
	const key = v1alpha1.FlavorsAnnotation
	if g := c.groups[p.gang]; g != nil && g.declared != nil && p.obj.Annotations[key] != before.Annotations[key] {
		owner := g.declared.gang.Owner
		c.notice(owner, g.declared.version, []string{"annotation " + key + " has no effect on a member; set it on the " + owner.Kind})
	}
}
