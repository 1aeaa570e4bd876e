package backup

import (
	"context"
	"fmt"
	"io"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/klog/v2"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/kube/lenient"
	"muster.sh/muster/internal/servicespec"
)

// servingVersions holds the version that each service serves, if its spec has a change that has failed or is still a canary.
type servingVersions map[types.UID]v1alpha1.MicroserviceVersion

func readServingVersions(ctx context.Context, c client.Client, objects []*object) (servingVersions, error) {
	versions := servingVersions{}
	for _, o := range objects {
		if o.GetKind() != kindService {
			continue
		}
		ms := &v1alpha1.Microservice{}
		lenient.Decode(o, ms)
		if v, err := (servicespec.Client{Objects: c}).Superseded(ctx, ms); err != nil {
			return nil, fmt.Errorf("read the versions of service %s: %w", klog.KObj(o), err)
		} else if v != nil {
			versions[o.GetUID()] = v.Spec
		}
	}
	return versions, nil
}

// apply returns the object to restore. A restored service has no version to fall back to, so it must not start with an untested one.
func (versions servingVersions) apply(saved *object) (*object, error) {
	version, exists := versions[saved.GetUID()]
	if !exists {
		return saved, nil
	}
	ms, o := &v1alpha1.Microservice{}, saved.DeepCopy()
	lenient.Decode(saved, ms)
	ms.Spec.MicroserviceVersion = version
	spec, err := runtime.DefaultUnstructuredConverter.ToUnstructured(&ms.Spec)
	o.Object["spec"] = spec
	return o, err
}

// describe tells how a restored service differs from the saved one.
func (versions servingVersions) describe(out io.Writer, saved *object) {
	if version, exists := versions[saved.GetUID()]; exists {
		fmt.Fprintf(out, "Microservice %s has the version that was serving, with the image %s. Its last change is lost: deploy it again.\n",
			klog.KObj(saved), version.Image)
	}
	if old, _, _ := unstructured.NestedStringSlice(saved.Object, "status", "addresses"); saved.GetKind() == kindService && len(old) > 0 {
		fmt.Fprintf(out, "Microservice %s had the address %s. That can change, unless its spec.loadBalancer.annotations name the address.\n",
			klog.KObj(saved), strings.Join(old, ", "))
	}
}
