package source

import (
	"slices"
	"strconv"

	v1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/kubernetes"
	corelisters "k8s.io/client-go/listers/core/v1"
	"k8s.io/client-go/tools/cache"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/pod/pullpod"
)

// These pod annotations exist only in the scheduler's cache. The annotations record facts about the pod's namespace and
// controller at the time the pod is read. Every component can then determine the pod's gang from the pod alone, and
// gets the same result.
const (
	// chargedAnnotation marks a pod that is charged to its namespace's queue if it belongs to no gang.
	chargedAnnotation = "charged.muster.sh/to-namespace"
	// inheritedAnnotation holds the minimum that the pod's controller declares.
	inheritedAnnotation = "inherited.muster.sh/group-min-member"
	// kueueAnnotation marks a pod whose Kueue labels declare a gang.
	kueueAnnotation = "kueue.muster.sh/in-group"
)

// TransformOptions holds the scheduler's settings that affect how a pod is read.
type TransformOptions struct {
	SchedulerNames []string
	// BindNamespaces is true if namespaces are bound to their queues.
	BindNamespaces bool
	// KueuePodGroups is true if Kueue's labels declare gangs.
	KueuePodGroups bool
}

// PodTransform returns the transform for the informer of all pods. It calls TrimPod, and then annotates the pod based
// on its controller and its namespace. The informer must not start before the returned caches have synced.
func PodTransform(
	factory informers.SharedInformerFactory, client kubernetes.Interface, options TransformOptions,
) (cache.TransformFunc, []cache.DoneChecker) {
	m := &marker{TransformOptions: options, owners: newOwners(factory, client)}
	var caches []cache.DoneChecker
	for _, k := range m.owners.kinds {
		caches = append(caches, k.informer.HasSyncedChecker())
	}
	if options.BindNamespaces {
		namespaces := factory.Core().V1().Namespaces()
		m.namespaces, caches = namespaces.Lister(), append(caches, namespaces.Informer().HasSyncedChecker())
	}
	return m.transform, caches
}

type marker struct {
	TransformOptions
	owners *owners
	// namespaces is nil unless namespaces are bound to their queues.
	namespaces corelisters.NamespaceLister
}

func (m *marker) transform(obj any) (any, error) {
	p, ok := obj.(*v1.Pod)
	if !ok {
		return obj, nil
	}
	ours := slices.Contains(m.SchedulerNames, p.Spec.SchedulerName)
	charged := m.namespaces != nil && hasHome(p, m.namespaces) && !isSystemPod(p) && !pullpod.Is(p)
	pinned := charged && createdOnNode(p)
	if _, err := TrimPod(p); err != nil {
		return nil, err
	}
	if !ours && !pinned {
		return p, nil
	}
	if m.KueuePodGroups {
		markKueuePod(p)
	}
	if queue := keptQueue(p); queue != "" {
		metav1.SetMetaDataLabel(&p.ObjectMeta, v1alpha1.QueueLabel, queue)
	}
	owner := m.owners.controllerOf(p)
	if charged && !isDaemonPod(p, owner) {
		metav1.SetMetaDataAnnotation(&p.ObjectMeta, chargedAnnotation, "")
		if pinned {
			p.ManagedFields = nodeNameEntry
		}
	}
	if owner != nil {
		if minimum := minMemberOf(owner); minimum > 0 {
			metav1.SetMetaDataAnnotation(&p.ObjectMeta, inheritedAnnotation, strconv.Itoa(minimum))
		}
	}
	return p, nil
}
