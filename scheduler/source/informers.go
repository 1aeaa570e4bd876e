package source

import (
	"fmt"
	"slices"

	batchv1 "k8s.io/api/batch/v1"
	v1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	resourcev1 "k8s.io/api/resource/v1"
	schedulingv1 "k8s.io/api/scheduling/v1"
	schedulingv1beta1 "k8s.io/api/scheduling/v1beta1"
	storagev1 "k8s.io/api/storage/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/discovery"
	"k8s.io/client-go/informers"
	"k8s.io/client-go/tools/cache"

	"muster.sh/muster/scheduler/gang"
)

// sharedInformers returns the informers from kube-scheduler's factory: nodes, pods, namespaces, volumes, pod controllers and, if
// enabled, disruption budgets and devices.
func (s *Source) sharedInformers() []watched {
	shared := []watched{
		{informer: s.cfg.Informers.Core().V1().Nodes().Informer(), handler: handle(
			func(n *v1.Node) { s.step(func(c *collector) { c.setNode(n) }) },
			func(n *v1.Node) { s.step(func(c *collector) { c.removeNode(n.Name) }) },
		)},
		{informer: s.cfg.Pods, handler: s.podHandler()},
		{informer: s.cfg.Informers.Core().V1().Namespaces().Informer(), handler: handle(
			func(n *v1.Namespace) { s.step(func(c *collector) { c.setNamespace(n.Name, queueNamed(n)) }) },
			func(n *v1.Namespace) { s.step(func(c *collector) { c.setNamespace(n.Name, "") }) },
		)},
		{informer: s.cfg.Informers.Batch().V1().Jobs().Informer(), handler: s.jobHandler()},
		{informer: s.cfg.Informers.Core().V1().PersistentVolumes().Informer(), handler: handle(
			func(v *v1.PersistentVolume) {
				s.step(func(c *collector) { c.setVolume(v.Name, boundVolumeOf(v)); c.setUnboundVolume(v, true) })
			},
			func(v *v1.PersistentVolume) {
				s.step(func(c *collector) { c.setVolume(v.Name, nil); c.setUnboundVolume(v, false) })
			},
		)},
		{informer: s.cfg.Informers.Core().V1().PersistentVolumeClaims().Informer(), handler: handle(
			func(v *v1.PersistentVolumeClaim) {
				s.step(func(c *collector) { c.setVolumeClaim(v.Namespace, v.Name, volumeClaimOf(v)) })
			},
			func(v *v1.PersistentVolumeClaim) {
				s.step(func(c *collector) { c.setVolumeClaim(v.Namespace, v.Name, volumeClaim{}) })
			},
		)},
		{informer: s.cfg.Informers.Storage().V1().StorageClasses().Informer(), handler: handle(
			func(class *storagev1.StorageClass) { s.step(func(c *collector) { c.setStorageClass(class, true) }) },
			func(class *storagev1.StorageClass) { s.step(func(c *collector) { c.setStorageClass(class, false) }) },
		)},
	}
	for _, k := range s.owners.kinds {
		shared = append(shared, watched{informer: k.informer, handler: s.ownerHandler(k)})
	}
	if s.cfg.Budgets {
		shared = append(shared, watched{informer: s.cfg.Informers.Policy().V1().PodDisruptionBudgets().Informer(), handler: handle(
			func(b *policyv1.PodDisruptionBudget) { s.step(func(c *collector) { c.setBudget(b) }) },
			func(b *policyv1.PodDisruptionBudget) {
				s.step(func(c *collector) { c.removeBudget(b.Namespace, b.Name) })
			},
		)})
	}
	if s.cfg.Devices {
		api := s.cfg.Informers.Resource().V1()
		shared = append(shared, watched{informer: api.DeviceClasses().Informer(), handler: handle(
			func(class *resourcev1.DeviceClass) { s.step(func(c *collector) { c.setDeviceClass(class) }) },
			func(class *resourcev1.DeviceClass) { s.step(func(c *collector) { c.removeDeviceClass(class) }) },
		)}, watched{informer: api.ResourceSlices().Informer(), handler: handle(
			func(slice *resourcev1.ResourceSlice) { s.step(func(c *collector) { c.setSlice(slice) }) },
			func(slice *resourcev1.ResourceSlice) { s.step(func(c *collector) { c.removeSlice(slice) }) },
		)}, watched{informer: api.ResourceClaims().Informer(), handler: handle(
			func(claim *resourcev1.ResourceClaim) { s.step(func(c *collector) { c.setClaim(claim) }) },
			func(claim *resourcev1.ResourceClaim) { s.step(func(c *collector) { c.removeClaim(claim) }) },
		)})
	}
	return shared
}

// ownInformers returns the informers that the Source runs itself because kube-scheduler lacks them. These informers
// watch the few kinds that affect the size or priority of future pods.
func (s *Source) ownInformers() []watched {
	small := informers.NewSharedInformerFactoryWithOptions(s.cfg.Client, 0, informers.WithTransform(trimMeta))
	priorities := small.Scheduling().V1().PriorityClasses()
	limits, classes := small.Core().V1().LimitRanges(), small.Node().V1().RuntimeClasses()
	s.limits, s.classes, s.priorities = limits.Lister(), classes.Lister(), priorities.Lister()
	own := []watched{
		{informer: limits.Informer(), handler: cache.ResourceEventHandlerFuncs{}, ours: true},
		{informer: classes.Informer(), handler: cache.ResourceEventHandlerFuncs{}, ours: true},
		{informer: priorities.Informer(), handler: handle(
			func(p *schedulingv1.PriorityClass) {
				s.step(func(c *collector) { c.setPriority(p.Name, int64(p.Value)) })
			},
			func(*schedulingv1.PriorityClass) {}, // existing gangs keep their priority, as pods do
		), ours: true},
	}
	if s.cfg.Devices {
		own = append(own, watched{informer: small.Resource().V1().ResourceClaimTemplates().Informer(), handler: handle(
			func(t *resourcev1.ResourceClaimTemplate) {
				s.step(func(c *collector) { c.setClaimTemplate(t.Namespace, t.Name, &t.Spec.Spec) })
			},
			func(t *resourcev1.ResourceClaimTemplate) {
				s.step(func(c *collector) { c.setClaimTemplate(t.Namespace, t.Name, nil) })
			},
		), ours: true})
	}
	return own
}

// jobHandler forwards Job changes to the collector. After an interrupted watch, an update can replace a Job with a new
// Job of the same name.
func (s *Source) jobHandler() cache.ResourceEventHandler {
	set := func(j *batchv1.Job) { s.step(func(c *collector) { c.setJob(j) }) }
	gone := func(j *batchv1.Job) { s.step(func(c *collector) { c.removeJob(j.UID) }) }
	h := handle(set, gone)
	h.UpdateFunc = func(old, obj any) {
		if old.(*batchv1.Job).UID != obj.(*batchv1.Job).UID {
			gone(old.(*batchv1.Job))
		}
		set(obj.(*batchv1.Job))
	}
	return h
}

// kubernetesGroups returns an informer for Kubernetes PodGroups, if the API server serves them. Discovery runs only
// once, because only an API server restart can change the result.
func (s *Source) kubernetesGroups() ([]watched, error) {
	served, err := servesPodGroups(s.cfg.Client.Discovery())
	if err != nil || !served {
		return nil, err
	}
	factory := informers.NewSharedInformerFactoryWithOptions(s.cfg.Client, 0, informers.WithTransform(trimMeta))
	return []watched{{
		informer: factory.Scheduling().V1beta1().PodGroups().Informer(),
		handler: handle(
			func(pg *schedulingv1beta1.PodGroup) { s.step(func(c *collector) { c.setGroup(kubernetesGroup(pg)) }) },
			func(pg *schedulingv1beta1.PodGroup) {
				s.step(func(c *collector) { c.removeGroup(gang.NewID(kindKubernetes, pg.Namespace, pg.Name)) })
			},
		),
		ours: true,
	}}, nil
}

func servesPodGroups(server discovery.DiscoveryInterface) (bool, error) {
	list, err := server.ServerResourcesForGroupVersion(schedulingv1beta1.SchemeGroupVersion.String())
	if apierrors.IsNotFound(err) {
		return false, nil
	}
	if err != nil {
		return false, fmt.Errorf("check whether the API server serves PodGroups: %w", err)
	}
	return slices.ContainsFunc(list.APIResources, func(r metav1.APIResource) bool { return r.Name == "podgroups" }), nil
}

// podHandler passes pod changes to the collector. It passes this scheduler's pods in all phases, and other pods only
// while they use capacity. When another scheduler's pod ends, the collector sees a deletion.
func (s *Source) podHandler() cache.ResourceEventHandler {
	return cache.FilteringResourceEventHandler{
		FilterFunc: func(obj any) bool {
			if last, ok := obj.(cache.DeletedFinalStateUnknown); ok {
				obj = last.Obj
			}
			p, ok := obj.(*v1.Pod)
			return ok && (slices.Contains(s.cfg.SchedulerNames, p.Spec.SchedulerName) || !HasEnded(p))
		},
		Handler: handle(
			func(p *v1.Pod) { s.step(func(c *collector) { c.setPod(p) }) },
			func(p *v1.Pod) { s.step(func(c *collector) { c.removePod(p) }) },
		),
	}
}

// must panics on an error that only a bug in this package can cause.
func must(err error) {
	if err != nil {
		panic(err)
	}
}
