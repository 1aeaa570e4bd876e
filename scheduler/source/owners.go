package source

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"muster.sh/muster/api/v1alpha1"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	v1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/cache"
	"k8s.io/utils/lru"
	volcano "volcano.sh/apis/pkg/apis/scheduling/v1beta1"

	"muster.sh/muster/scheduler/gang"
)

// ownerKind is a kind of controller whose pods form a gang if the controller has the group-min-member annotation, as in
// Volcano. A Deployment copies its annotations to its ReplicaSets.
type ownerKind struct {
	apiVersion, kind string
	informer         cache.SharedIndexInformer
	get              func(ctx context.Context, namespace, name string) (metav1.Object, error)
}

func ownerKinds(factory informers.SharedInformerFactory, client kubernetes.Interface) []ownerKind {
	apps, options := factory.Apps().V1(), metav1.GetOptions{}
	return []ownerKind{
		{"apps/v1", "ReplicaSet", apps.ReplicaSets().Informer(), func(ctx context.Context, namespace, name string) (metav1.Object, error) {
			return client.AppsV1().ReplicaSets(namespace).Get(ctx, name, options)
		}},
		{"apps/v1", "StatefulSet", apps.StatefulSets().Informer(), func(ctx context.Context, namespace, name string) (metav1.Object, error) {
			return client.AppsV1().StatefulSets(namespace).Get(ctx, name, options)
		}},
		{"apps/v1", "DaemonSet", apps.DaemonSets().Informer(), func(ctx context.Context, namespace, name string) (metav1.Object, error) {
			return client.AppsV1().DaemonSets(namespace).Get(ctx, name, options)
		}},
		{"batch/v1", "Job", factory.Batch().V1().Jobs().Informer(), func(ctx context.Context, namespace, name string) (metav1.Object, error) {
			return client.BatchV1().Jobs(namespace).Get(ctx, name, options)
		}},
	}
}

// templateOf returns the pod template of an object of one of the ownerKinds.
func templateOf(o any) *v1.PodTemplateSpec {
	switch o := o.(type) {
	case *appsv1.ReplicaSet:
		return &o.Spec.Template
	case *appsv1.StatefulSet:
		return &o.Spec.Template
	case *appsv1.DaemonSet:
		return &o.Spec.Template
	case *batchv1.Job:
		return &o.Spec.Template
	}
	return &v1.PodTemplateSpec{}
}

// trimOwner drops the containers and volumes from the pod template of an owner that is to be cached.
func trimOwner(obj any) (any, error) {
	spec := &templateOf(obj).Spec
	*spec = v1.PodSpec{SchedulerName: spec.SchedulerName, SchedulingGroup: spec.SchedulingGroup}
	return trimMeta(obj)
}

// owners looks up the controllers of pods. It is safe for concurrent use.
type owners struct {
	kinds []ownerKind
	// absent caches the owner references that point to objects that do not exist. Such an object can never appear
	// later, because the API server gives each new object a new UID.
	absent *lru.Cache
}

func newOwners(factory informers.SharedInformerFactory, client kubernetes.Interface) *owners {
	return &owners{kinds: ownerKinds(factory, client), absent: lru.New(maxAbsent)}
}

const (
	// ownerTimeout is the timeout for reading one owner from the API server. The pod informer is blocked during that
	// read.
	ownerTimeout = 2 * time.Second
	maxAbsent    = 4096
)

// controllerOf returns the controller of a pod. It returns nil if the controller does not exist, or if its kind is not
// listed in ownerKinds. A pod can arrive before its owner, so an owner that is not cached is read from the API server.
func (o *owners) controllerOf(p *v1.Pod) metav1.Object {
	by := controller(p)
	if by == nil {
		return nil
	}
	i := slices.IndexFunc(o.kinds, func(k ownerKind) bool { return k.apiVersion == by.APIVersion && k.kind == by.Kind })
	if i < 0 {
		return nil
	}
	key := p.Namespace + "/" + by.Name
	if cached, ok, _ := o.kinds[i].informer.GetStore().GetByKey(key); ok && cached.(metav1.Object).GetUID() == by.UID {
		return cached.(metav1.Object)
	}
	reference := [...]string{by.Kind, key, string(by.UID)}
	if _, absent := o.absent.Get(reference); absent || HasEnded(p) || p.DeletionTimestamp != nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), ownerTimeout)
	defer cancel()
	found, err := o.kinds[i].get(ctx, p.Namespace, by.Name)
	if err == nil && found.GetUID() == by.UID {
		return found
	}
	if err == nil || apierrors.IsNotFound(err) {
		o.absent.Add(reference, nil)
	}
	return nil
}

// minMemberOf returns the minimum that the annotations of an owner declare, or 0 if they are missing or invalid.
func minMemberOf(o metav1.Object) int {
	if job, isJob := o.(*batchv1.Job); isJob && job.Annotations[v1alpha1.StartTogetherAnnotation] == "true" {
		s := stateOf(job)
		return min(s.parallelism, s.completions, maxGangMembers)
	}
	n, err := strconv.Atoi(o.GetAnnotations()[volcano.VolcanoGroupMinMemberAnnotationKey])
	if err != nil || n < 1 || n > maxGangMembers {
		return 0
	}
	return n
}

// ownerHandler notifies the collector when the group-min-member annotation of a pod controller is added or changed.
func (s *Source) ownerHandler(k ownerKind) cache.ResourceEventHandler {
	changed := func(before string, obj any) {
		o := obj.(metav1.Object)
		if o.GetAnnotations()[volcano.VolcanoGroupMinMemberAnnotationKey] != before &&
			slices.Contains(s.cfg.SchedulerNames, templateOf(o).Spec.SchedulerName) {
			s.step(func(c *collector) { c.setOwner(k.apiVersion, k.kind, o) })
		}
	}
	return cache.ResourceEventHandlerFuncs{
		AddFunc: func(obj any) { changed("", obj) },
		UpdateFunc: func(old, obj any) {
			changed(old.(metav1.Object).GetAnnotations()[volcano.VolcanoGroupMinMemberAnnotationKey], obj)
		},
	}
}

// setOwner applies the annotation group-min-member of an owner to the gang that its existing pods form.
func (c *collector) setOwner(apiVersion, kind string, o metav1.Object) {
	by := &metav1.OwnerReference{APIVersion: apiVersion, Kind: kind, Name: o.GetName(), UID: o.GetUID()}
	w, minimum := workloadOwnedBy(by, o.GetNamespace()), minMemberOf(o)
	var notes []string
	if text, set := o.GetAnnotations()[volcano.VolcanoGroupMinMemberAnnotationKey]; set && minimum == 0 {
		notes = append(notes, fmt.Sprintf("annotation %s=%.64q is ignored: use a whole number from 1 to %d",
			volcano.VolcanoGroupMinMemberAnnotationKey, text, maxGangMembers))
	}
	if name := o.GetAnnotations()[volcano.QueueNameAnnotationKey]; name != "" && name != queueNamed(templateOf(o)) {
		notes = append(notes, fmt.Sprintf("annotation %s=%.64q is ignored on a controller: set it in the pod template",
			volcano.QueueNameAnnotationKey, name))
	}
	c.notice(w.owner, o.GetResourceVersion(), notes)
	id := gang.NewID(w.kind, o.GetNamespace(), w.name)
	if g := c.groups[id]; g != nil && g.declared != nil && g.declared.inherited {
		g.declared.gang.MinMember = max(minimum, 1)
		c.declareGroup(id, g)
	}
}
