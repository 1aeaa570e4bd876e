package deletion_test

import (
	"context"
	"errors"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/operators/deletion"
)

// server refuses a long grace period during a notice, like the chart's policy, which test/scheduler/notice covers.
type server struct {
	client.Writer
	hasNotice bool
	grace     int64
}

func (s *server) Delete(_ context.Context, o client.Object, options ...client.DeleteOption) error {
	grace := ptr.Deref(new(client.DeleteOptions).ApplyOptions(options).GracePeriodSeconds, *o.(*corev1.Pod).Spec.TerminationGracePeriodSeconds)
	if s.hasNotice && grace > 30 {
		return apierrors.NewForbidden(corev1.Resource("pods"), o.GetName(), errors.New("notice"))
	}
	s.grace = grace
	return nil
}

func TestANoticeShortensALongGracePeriodWheneverItWasSeen(t *testing.T) {
	for _, c := range []struct {
		observed, stored bool
		own, want        int64
	}{
		{false, false, 3600, 3600}, {true, true, 3600, 30}, {true, false, 3600, 30}, {false, true, 3600, 30}, {true, true, 5, 5},
	} {
		pod, s := &corev1.Pod{Spec: corev1.PodSpec{TerminationGracePeriodSeconds: &c.own}}, &server{hasNotice: c.stored}
		if c.observed {
			pod.Status.Conditions = []corev1.PodCondition{{Type: v1alpha1.NoticePodCondition}}
		}
		if err := deletion.Observed(t.Context(), s, pod); err != nil || s.grace != c.want {
			t.Errorf("%+v: got %d s and error %v", c, s.grace, err)
		}
	}
}
