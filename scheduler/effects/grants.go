package effects

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	v1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/workqueue"
	"k8s.io/klog/v2"

	"muster.sh/muster/internal/pod/podcharge"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
)

const (
	// grantBatch limits the time that one query takes from the decision loop.
	grantBatch = 1000
	// chargeInterval is the time between two searches for pods whose queue is not published.
	chargeInterval = time.Second
)

// recordGrants calls record with the grant of each pod, and logs its errors with the message failure.
func (c *Config) recordGrants(ctx context.Context, all []*v1.Pod, failure string,
	record func(context.Context, *v1.Pod, core.ClassGrant) error) {
	for pods := range slices.Chunk(all, grantBatch) {
		ids := make([]gang.PodID, len(pods))
		for i, p := range pods {
			ids[i] = gang.PodID(p.UID)
		}
		grants, err := c.Grants(ctx, ids)
		if err != nil {
			return // ctx has ended.
		}
		workqueue.ParallelizeUntil(ctx, workers, len(pods), func(i int) {
			if err := record(ctx, pods[i], grants[i]); err != nil && ctx.Err() == nil {
				klog.FromContext(ctx).Error(err, failure, "pod", klog.KObj(pods[i]))
			}
		})
	}
}

func (c *Config) publishCharges(ctx context.Context) {
	c.recordGrants(ctx, c.Unpublished(), "Cannot publish the queue of a pod", c.publishCharge)
}

// publishCharge sets the annotation through the status subresource, because an admission policy refuses all other changes to it.
func (c *Config) publishCharge(ctx context.Context, p *v1.Pod, grant core.ClassGrant) error {
	if grant.ChargedTo == "" || grant.ChargedTo == podcharge.Of(p) {
		return nil
	}
	patch, err := json.Marshal(map[string]any{
		"metadata": map[string]any{"uid": p.UID, "annotations": podcharge.Annotations(p, grant.ChargedTo)},
	})
	if err != nil {
		return err
	}
	_, err = c.Client.CoreV1().Pods(p.Namespace).Patch(ctx, p.Name, types.MergePatchType, patch, metav1.PatchOptions{}, "status")
	if apierrors.IsNotFound(err) {
		return nil
	}
	return err
}
