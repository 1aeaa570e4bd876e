package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/klog/v2"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/kube/lenient"
	"muster.sh/muster/internal/servicespec"
)

// servingSpecs holds the spec that each service is serving with, if its last change was refused, has failed or is still a canary.
type servingSpecs map[types.UID]v1alpha1.MicroserviceSpec

func readServingSpecs(ctx context.Context, c client.Client, objects []*object) (servingSpecs, error) {
	specs, routedHosts := servingSpecs{}, map[client.ObjectKey][]v1alpha1.MicroserviceHost{}
	for _, o := range objects { // The routes come first.
		key := client.ObjectKeyFromObject(o)
		hosts, _, _ := unstructured.NestedStringSlice(o.Object, "spec", "hostnames")
		for _, host := range hosts {
			routedHosts[key] = append(routedHosts[key], v1alpha1.MicroserviceHost(host))
		}
		if o.GetKind() != kindService {
			continue
		}
		ms := serviceOf(o)
		spec := *ms.Spec.DeepCopy()
		if v, err := (servicespec.Client{Objects: c}).Superseded(ctx, ms); err != nil {
			return nil, fmt.Errorf("read the versions of service %s: %w", klog.KObj(o), err)
		} else if v != nil {
			spec.MicroserviceVersion = v.Spec
		}
		if ms.Status.Version > 0 && meta.IsStatusConditionFalse(ms.Status.Conditions, v1alpha1.MicroserviceAccepted) {
			if spec.Hosts = routedHosts[key]; len(spec.Hosts) == 0 {
				spec.Paths, spec.Gateway = nil, nil
			}
		}
		if !equality.Semantic.DeepEqual(&spec, &ms.Spec) {
			specs[o.GetUID()] = spec
		}
	}
	return specs, nil
}

func serviceOf(o *object) *v1alpha1.Microservice {
	ms := &v1alpha1.Microservice{}
	lenient.Decode(o, ms)
	return ms
}

// apply returns the object to restore. A restored service has no version to fall back to, so it must not start with an untested one.
func (specs servingSpecs) apply(saved *object) (o *object, err error) {
	spec, exists := specs[saved.GetUID()]
	if !exists {
		return saved, nil
	}
	o = saved.DeepCopy()
	o.Object["spec"], err = runtime.DefaultUnstructuredConverter.ToUnstructured(&spec)
	return o, err
}

// describe prints the differences between a restored service and the saved one.
func (specs servingSpecs) describe(out io.Writer, saved *object) {
	if spec, exists := specs[saved.GetUID()]; exists {
		fmt.Fprintf(out, "Microservice %s has the image and settings that were serving. Its last change had not taken effect: deploy it again.\n",
			klog.KObj(saved))
		for _, host := range serviceOf(saved).Spec.Hosts {
			if !slices.Contains(spec.Hosts, host) {
				fmt.Fprintf(out, "Microservice %s lacks the host %s, which had no route.\n", klog.KObj(saved), host)
			}
		}
	}
	if old, _, _ := unstructured.NestedStringSlice(saved.Object, "status", "addresses"); saved.GetKind() == kindService && len(old) > 0 {
		fmt.Fprintf(out, "Microservice %s had the address %s. That can change, unless its spec.loadBalancer.annotations name the address.\n",
			klog.KObj(saved), strings.Join(old, ", "))
	}
}

// acceptTimeout limits the wait for the operators' verdicts on all restored services.
const acceptTimeout = time.Minute

// checkService returns an error if a service was serving, and the operators refuse its restored spec.
func (r *restoration) checkService(ctx context.Context, saved *object) error {
	o := r.current[saved.GetUID()]
	if o == nil || o.GetKind() != kindService || o.GetUID() == saved.GetUID() || serviceOf(saved).Status.Version == 0 {
		return nil
	}
	r.acceptBy = cmp.Or(r.acceptBy, time.Now().Add(acceptTimeout))
	return wait.PollUntilContextCancel(ctx, time.Second, true, func(ctx context.Context) (bool, error) {
		if err := r.Get(ctx, client.ObjectKeyFromObject(o), o); err != nil {
			return false, err
		}
		status := serviceOf(o).Status
		accepted, isLate := meta.FindStatusCondition(status.Conditions, v1alpha1.MicroserviceAccepted), time.Now().After(r.acceptBy)
		switch {
		case status.Version > 0, accepted != nil && accepted.Status == metav1.ConditionTrue:
			return true, nil
		case isLate && accepted != nil: // A refusal can be temporary.
			return false, fmt.Errorf("it was serving, and is refused now: %s", accepted.Message)
		case isLate:
			return false, errors.New(`the operators have not started it; run "muster doctor"`)
		}
		return false, nil
	})
}
