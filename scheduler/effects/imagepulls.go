package effects

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/klog/v2"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
)

const (
	// imagePullInterval is the time between two rounds that compare the ImagePulls with the needs of the gangs.
	imagePullInterval = time.Second
	// imagePullRetry is the delay after the API server has rejected a request.
	imagePullRetry = 30 * time.Second
)

// imagePulls keeps the ImagePulls equal to the needs of the gangs. Each round starts from the stored objects, so it also
// cleans up after a previous leader.
type imagePulls struct {
	*Config
	// planned holds the nodes that each gang needed in the previous round. A node is published only if two consecutive
	// rounds need it, so that short-lived plans cause no pulls.
	planned map[gang.ID]map[string]bool
	// retryAt holds the time of the next write for each gang whose last write was rejected.
	retryAt map[gang.ID]time.Time
	// stored holds the ImagePulls that the last round found. It is nil before the first round.
	stored atomic.Pointer[map[gang.ID]*v1alpha1.ImagePull]
}

// ImagePullStatus returns the progress of a gang's pre-pull, or nil if the gang has none.
func (e *Effects) ImagePullStatus(id gang.ID) *v1alpha1.ImagePullStatus {
	if stored := e.imagePulls.stored.Load(); stored != nil && (*stored)[id] != nil {
		return &(*stored)[id].Status
	}
	return nil
}

// run reconciles the ImagePulls until ctx is canceled.
func (p *imagePulls) run(ctx context.Context) {
	for {
		pause := imagePullInterval
		if err := p.round(ctx); err != nil && ctx.Err() == nil {
			klog.FromContext(ctx).Error(err, "Cannot request image pre-pulls; check that the CRD imagepulls.muster.sh is installed")
			pause = imagePullRetry
		}
		select {
		case <-p.Clock.After(pause):
		case <-ctx.Done():
			return
		}
	}
}

func (p *imagePulls) round(ctx context.Context) error {
	needs, err := p.ImageNeeds(ctx)
	if err != nil {
		return err
	}
	if last := p.stored.Load(); last != nil && len(*last)+len(needs)+len(p.planned) == 0 {
		return nil
	}
	stored, err := p.list(ctx)
	if err != nil {
		return err
	}
	p.stored.Store(&stored)
	planned, retryAt := map[gang.ID]map[string]bool{}, map[gang.ID]time.Time{}
	write := func(id gang.ID, want *v1alpha1.ImagePull) {
		if at := p.retryAt[id]; at.After(p.Clock.Now()) {
			retryAt[id] = at
		} else if err := p.write(ctx, stored[id], want); err != nil && !isTransient(err) {
			logFailure(ctx, err, "Cannot write an ImagePull", id)
			retryAt[id] = p.Clock.Now().Add(imagePullRetry)
		}
	}
	for i := range needs {
		id := needs[i].Gang
		planned[id] = map[string]bool{}
		write(id, p.wanted(&needs[i], stored[id], planned[id]))
	}
	for id := range stored {
		if planned[id] == nil {
			write(id, nil)
		}
	}
	p.planned, p.retryAt = planned, retryAt
	return nil
}

func (p *imagePulls) list(ctx context.Context) (map[gang.ID]*v1alpha1.ImagePull, error) {
	list, err := p.Dynamic.Resource(v1alpha1.ImagePullResource).List(ctx, metav1.ListOptions{})
	if err != nil {
		return nil, fmt.Errorf("list ImagePulls: %w", err)
	}
	stored := map[gang.ID]*v1alpha1.ImagePull{}
	for i := range list.Items {
		pull := &v1alpha1.ImagePull{}
		if runtime.DefaultUnstructuredConverter.FromUnstructured(list.Items[i].Object, pull) != nil {
			continue
		}
		id := gang.ID(pull.Spec.Gang)
		if _, namespace, _ := id.Split(); namespace == pull.Namespace && reservationName(id) == pull.Name {
			stored[id] = pull
		}
	}
	return stored, nil
}

// wanted returns the ImagePull for a need, or nil if no node has to pull. It adds the needed nodes to planned.
func (p *imagePulls) wanted(need *core.ImageNeed, stored *v1alpha1.ImagePull, planned map[string]bool) *v1alpha1.ImagePull {
	published := map[string]bool{}
	if stored != nil {
		for _, group := range stored.Spec.Groups {
			for _, node := range group.Nodes {
				published[node] = true
			}
		}
	}
	var groups []v1alpha1.ImagePullGroup
	for _, group := range p.imageGroups(need, published) {
		group.Nodes = slices.DeleteFunc(group.Nodes, func(node string) bool {
			planned[node] = true
			return !published[node] && !p.planned[need.Gang][node]
		})
		if len(group.Nodes) > 0 {
			groups = append(groups, group)
		}
	}
	owner := need.Owner
	if len(groups) == 0 || owner.UID == "" {
		return nil
	}
	return &v1alpha1.ImagePull{
		TypeMeta: metav1.TypeMeta{APIVersion: v1alpha1.GroupVersion.String(), Kind: "ImagePull"},
		ObjectMeta: metav1.ObjectMeta{
			Namespace: owner.Namespace, Name: reservationName(need.Gang),
			Labels:          map[string]string{v1alpha1.ManagedByLabel: v1alpha1.ManagedBy},
			OwnerReferences: []metav1.OwnerReference{{APIVersion: owner.APIVersion, Kind: owner.Kind, Name: owner.Name, UID: types.UID(owner.UID)}},
		},
		Spec: v1alpha1.ImagePullSpec{Gang: string(need.Gang), Queue: need.Queue, ExpectedPods: int32(need.Expected), Groups: groups},
	}
}

// write changes the stored ImagePull into want. Both can be nil. An object that is no longer wanted stays, without
// groups, until its running pulls have finished: deleting their pods would discard the layers that the gang is about to
// need.
func (p *imagePulls) write(ctx context.Context, stored, want *v1alpha1.ImagePull) error {
	objects := p.Dynamic.Resource(v1alpha1.ImagePullResource)
	switch {
	case stored == nil && want == nil:
		return nil
	case want == nil && len(stored.Spec.Groups) == 0 && stored.Status.Pulling == 0:
		only := &metav1.Preconditions{ResourceVersion: &stored.ResourceVersion}
		return objects.Namespace(stored.Namespace).Delete(ctx, stored.Name, metav1.DeleteOptions{Preconditions: only})
	case want == nil:
		want = stored.DeepCopy()
		want.Spec.Groups = nil
	}
	if stored != nil {
		if equality.Semantic.DeepEqual(stored.Spec, want.Spec) && equality.Semantic.DeepEqual(stored.OwnerReferences, want.OwnerReferences) {
			return nil
		}
		want.ResourceVersion, want.Status = stored.ResourceVersion, stored.Status
	}
	content, err := runtime.DefaultUnstructuredConverter.ToUnstructured(want)
	if err != nil {
		return err
	}
	if stored == nil {
		return create(ctx, objects.Namespace(want.Namespace), &unstructured.Unstructured{Object: content})
	}
	_, err = objects.Namespace(want.Namespace).Update(ctx, &unstructured.Unstructured{Object: content}, metav1.UpdateOptions{})
	return err
}
