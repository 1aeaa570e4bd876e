package source

import (
	"context"
	"fmt"
	"slices"
	"strings"

	v1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/tools/cache"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/spark/sparkconf"
	"muster.sh/muster/scheduler/ordered"
)

// Admission checks the annotation muster.sh/submitted-by only on workloads and on Spark drivers. Another pod therefore has the user of
// its nearest controller with the annotation. The workloads are watched only once a queue needs to know its users.

// workloadKind is a kind of object that can lead from a pod to its submitter.
type workloadKind struct {
	kind     string
	resource schema.GroupVersionResource
	// isChecked is false for a kind that only links pods to a workload.
	isChecked bool
}

// linkKinds lists the objects between the pods and the workloads, except for a Microservice.
var linkKinds = []workloadKind{{"RayCluster", schema.GroupVersionResource{Group: "ray.io", Version: "v1", Resource: "rayclusters"}, false}}

type workloadKey struct{ group, kind, namespace, name string }

type submission struct {
	user       string
	controller workloadKey
}

// submitters is nil until a queue needs it.
type submitters struct {
	watched map[schema.GroupKind]bool
	of      map[workloadKey]submission
	// awaiting holds the pods whose controllers lead to a workload that has not been seen.
	awaiting map[workloadKey]map[types.UID]*pod
}

// watchSubmitters is a task that starts the watches.
type watchSubmitters struct{}

func (watchSubmitters) isTask() {}

// UserNamed returns core.Member.User for a checked user name. Service accounts and controllers count as their namespace.
func UserNamed(name string) string {
	if name == "" || strings.HasPrefix(name, "system:") {
		return ""
	}
	return "user " + name
}

func controllerKey(o metav1.Object) workloadKey {
	by := metav1.GetControllerOfNoCopy(o)
	if by == nil {
		return workloadKey{}
	}
	return workloadKey{schema.FromAPIVersionAndKind(by.APIVersion, by.Kind).Group, by.Kind, o.GetNamespace(), by.Name}
}

// needSubmitters begins to identify the users of pods.
func (c *collector) needSubmitters() {
	if !c.identifiesUsers || c.submitters != nil {
		return
	}
	c.submitters = &submitters{
		watched: map[schema.GroupKind]bool{}, of: map[workloadKey]submission{}, awaiting: map[workloadKey]map[types.UID]*pod{},
	}
	for _, k := range slices.Concat(linkKinds, workloadKinds) {
		c.submitters.watched[schema.GroupKind{Group: k.resource.Group, Kind: k.kind}] = true
	}
	c.request(watchSubmitters{})
	c.emitMembers(c.pods)
}

func (c *collector) emitMembers(pods map[types.UID]*pod) {
	for _, id := range ordered.Keys(pods) {
		if p := pods[id]; p.emitted != nil && p.emitted.Member != nil {
			c.emitPod(p)
		}
	}
}

// userOf returns the user of a pod, or "".
func (c *collector) userOf(p *pod) string {
	s := c.submitters
	if s == nil {
		return ""
	}
	s.forget(p)
	user, at := checkedUser(p.obj), controllerKey(p.obj)
	if name := p.obj.Labels[v1alpha1.MicroserviceLabel]; name != "" && at.group == "apps" {
		at = workloadKey{v1alpha1.GroupVersion.Group, "Microservice", p.obj.Namespace, name}
	}
	const maxControllers = 5 // Owner references can form a cycle.
	for i := 0; i < maxControllers && user == "" && s.watched[schema.GroupKind{Group: at.group, Kind: at.kind}]; i++ {
		found, exists := s.of[at]
		if !exists {
			if s.awaiting[at] == nil {
				s.awaiting[at] = map[types.UID]*pod{}
			}
			s.awaiting[at][p.obj.UID], p.awaits = p, at
			break
		}
		user, at = found.user, found.controller
	}
	return UserNamed(user)
}

func checkedUser(p *v1.Pod) string {
	if p.Labels[sparkconf.LabelRole] != RoleDriver {
		return ""
	}
	return p.Annotations[v1alpha1.SubmittedByAnnotation]
}

// forget ends the wait of a pod for its workload. s can be nil.
func (s *submitters) forget(p *pod) {
	if s == nil || p.awaits == (workloadKey{}) {
		return
	}
	if delete(s.awaiting[p.awaits], p.obj.UID); len(s.awaiting[p.awaits]) == 0 {
		delete(s.awaiting, p.awaits)
	}
	p.awaits = workloadKey{}
}

func (k workloadKind) api() customAPI {
	keyOf := func(o metav1.Object) workloadKey {
		return workloadKey{k.resource.Group, k.kind, o.GetNamespace(), o.GetName()}
	}
	return customAPI{
		resource: k.resource, transform: keepSubmitter,
		set: func(c *collector, u *unstructured.Unstructured) {
			found := submission{controller: controllerKey(u)}
			if k.isChecked {
				found.user = u.GetAnnotations()[v1alpha1.SubmittedByAnnotation]
			}
			c.submitters.of[keyOf(u)] = found
			c.emitMembers(c.submitters.awaiting[keyOf(u)])
		},
		gone: func(c *collector, u *unstructured.Unstructured) { delete(c.submitters.of, keyOf(u)) },
		none: func(*collector) {},
	}
}

// keepSubmitter reduces a workload to its identity, its submitter and its owners.
func keepSubmitter(obj any) (any, error) {
	u, ok := obj.(*unstructured.Unstructured)
	if !ok {
		return obj, nil
	}
	slim := &unstructured.Unstructured{}
	slim.SetNamespace(u.GetNamespace())
	slim.SetName(u.GetName())
	slim.SetResourceVersion(u.GetResourceVersion())
	slim.SetOwnerReferences(u.GetOwnerReferences())
	slim.SetAnnotations(map[string]string{v1alpha1.SubmittedByAnnotation: u.GetAnnotations()[v1alpha1.SubmittedByAnnotation]})
	return slim, nil
}

// watchWorkloads starts the watches of the workloads, and returns once their existing objects have been seen.
func (s *Source) watchWorkloads(ctx context.Context) error {
	var all []*customWatch
	var checks []cache.DoneChecker
	for _, k := range slices.Concat(linkKinds, workloadKinds) {
		w := &customWatch{source: s, customAPI: k.api()}
		if all = append(all, w); !strings.Contains(k.resource.Group, ".") { // A built-in kind has no CRD.
			if err := w.begin(); err != nil {
				return err
			}
			continue
		}
		check, err := w.start()
		if err != nil {
			return err
		}
		checks = append(checks, check)
	}
	if !cache.WaitFor(ctx, "the CRDs of workloads", checks...) {
		return fmt.Errorf("wait for the CRDs of workloads: %w", context.Cause(ctx))
	}
	return awaitAll(ctx, all)
}
