// Package cluster reads the policies of projects and the images of workloads from Kubernetes, and maintains the pull secrets.
package cluster

import (
	"context"
	"net/http"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/dynamic"
	informers "k8s.io/client-go/informers/core/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/cache"

	"muster.sh/muster/internal/registryapi"
	"muster.sh/muster/registry/store"
)

// View holds the cluster's namespaces, pods and pull secrets.
type View struct {
	client                    kubernetes.Interface
	objects                   dynamic.Interface
	host                      string
	defaults                  store.Policy
	namespaces, pods, secrets cache.SharedIndexInformer
}

// Watch returns a View after it has read the cluster. host is the registry's name in image references.
func Watch(ctx context.Context, client kubernetes.Interface, objects dynamic.Interface, host string, defaults store.Policy) (*View, error) {
	selecting := func(fields string) func(*metav1.ListOptions) {
		return func(o *metav1.ListOptions) { o.FieldSelector = fields }
	}
	v := &View{
		client: client, objects: objects, host: host, defaults: defaults, namespaces: informers.NewNamespaceInformer(client, 0, nil),
		secrets: informers.NewFilteredSecretInformer(client, "", 0, nil, selecting("metadata.name="+registryapi.PullSecret)),
		pods: informers.NewFilteredPodInformer(client, "", 0, cache.Indexers{byProject: projectsOf},
			selecting("status.phase!=Succeeded,status.phase!=Failed")),
	}
	if err := v.pods.SetTransform(v.trimPod); err != nil {
		return nil, err
	}
	for _, informer := range []cache.SharedIndexInformer{v.namespaces, v.pods, v.secrets} {
		go informer.RunWithContext(ctx)
	}
	cache.WaitForCacheSync(ctx.Done(), v.namespaces.HasSynced, v.pods.HasSynced, v.secrets.HasSynced)
	return v, ctx.Err()
}

func (v *View) namespace(name string) *corev1.Namespace {
	found, _, _ := v.namespaces.GetStore().GetByKey(name)
	namespace, _ := found.(*corev1.Namespace)
	return namespace
}

// Policy returns the limits of a project. If the project accepts no pushes, Policy also returns the reason, and the limits
// apply to deletions.
func (v *View) Policy(project string) (policy store.Policy, err error) {
	namespace := v.namespace(project)
	if namespace == nil {
		return policy, store.Refuse(http.StatusNotFound, "NAME_UNKNOWN", "namespace %s does not exist: name images %s/NAMESPACE/REPOSITORY",
			project, v.host)
	}
	invalid := func(annotation string, err error) error {
		return store.Refuse(http.StatusConflict, "DENIED", "ask an administrator to correct the annotation %s of namespace %s: %v",
			annotation, project, err)
	}
	policy = v.defaults
	if text, isSet := namespace.Annotations[registryapi.ImmutableTagsAnnotation]; isSet {
		if policy.ImmutableTags, err = store.ParseImmutableTags(text); err != nil {
			policy.ImmutableTags, err = []string{"*"}, invalid(registryapi.ImmutableTagsAnnotation, err)
		}
	}
	if text, isSet := namespace.Annotations[registryapi.QuotaAnnotation]; isSet {
		quota, err := store.ParseQuota(text)
		if err != nil {
			return policy, invalid(registryapi.QuotaAnnotation, err)
		}
		policy.Quota = quota
	}
	return policy, err
}

// Owner identifies the current namespace of a project.
func (v *View) Owner(project string) (o store.Owner, exists bool) {
	namespace, system := v.namespace(project), v.namespace(metav1.NamespaceSystem)
	if namespace == nil || system == nil {
		return o, false
	}
	o = store.Owner{Cluster: string(system.UID), Namespace: string(namespace.UID)}
	o.Predecessor = namespace.Annotations[registryapi.ImagesOfAnnotation]
	return o, true
}
