package usage

import (
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/jobview"
)

// serverKinds lists the kinds of workloads that are not jobs.
var serverKinds = []*jobview.Kind{jobview.Notebook, jobview.LightVM, jobview.Microservice}

// serverKey identifies a notebook, VM or service by the label of its pods.
type serverKey struct{ label, namespace, name string }

func (p *Pods) creatorMirrors() []*mirror {
	var all []*mirror
	for _, kind := range serverKinds {
		all = append(all, p.newMirror(kind.Resource(),
			func(o *unstructured.Unstructured) {
				p.creators[serverKey{kind.Label, o.GetNamespace(), o.GetName()}] = o.GetAnnotations()[v1alpha1.SubmittedByAnnotation]
			},
			func(n types.NamespacedName) { delete(p.creators, serverKey{kind.Label, n.Namespace, n.Name}) }))
	}
	return all
}

// creatorOf returns the creator of the notebook, VM or service of a pod, or "".
func (p *Pods) creatorOf(h *holder) string {
	for _, kind := range serverKinds {
		if user := p.creators[serverKey{kind.Label, h.Namespace, h.labels[kind.Label]}]; user != "" {
			return user
		}
	}
	return ""
}
