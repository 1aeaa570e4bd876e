package v1alpha1

import (
	"cmp"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation/field"
)

// Quarantine configures the controller that keeps new pods off nodes on which jobs fail.
type Quarantine struct {
	// Enabled makes the operators taint a node if jobs of several namespaces fail there and then run on other nodes.
	// Defaults to false.
	Enabled bool `json:"enabled,omitempty"`
	// MinNamespaces is the number of namespaces whose jobs must fail on a node. It must be at least 2. Defaults to 3.
	MinNamespaces int `json:"minNamespaces,omitempty"`
	// Window is the time for which a failure counts as evidence. Defaults to 6h.
	Window metav1.Duration `json:"window,omitzero"`
	// MaxPercent is the highest percentage of nodes in quarantine. One node is always allowed. Defaults to 5.
	MaxPercent *int `json:"maxPercent,omitempty"`
	// Probe configures the pod that tests a quarantined node.
	Probe QuarantineProbe `json:"probe,omitzero"`
}

// QuarantineProbe configures the pod that tests a quarantined node. The node is released if the pod succeeds.
type QuarantineProbe struct {
	// After is the time before each probe. It doubles each time that a released node is quarantined again. Defaults to 30m.
	After metav1.Duration `json:"after,omitzero"`
	// Image is the image of the probe.
	Image string `json:"image,omitempty"`
	// Command is the command of the probe. If it is empty, only an administrator releases nodes.
	Command []string `json:"command,omitempty"`
	// Limits holds the resource limits of the probe, such as nvidia.com/gpu. Resources that a node lacks are omitted.
	Limits corev1.ResourceList `json:"limits,omitempty"`
	// ImagePullSecrets lists the Secrets for pulling the image, in the namespace of the operators.
	ImagePullSecrets []corev1.LocalObjectReference `json:"imagePullSecrets,omitempty"`
}

func (q *Quarantine) setDefaults() {
	q.MinNamespaces = cmp.Or(q.MinNamespaces, 3)
	orPointer(&q.MaxPercent, 5)
	orDuration(&q.Window, 6*time.Hour)
	orDuration(&q.Probe.After, 30*time.Minute)
}

func (q *Quarantine) validate(path *field.Path) field.ErrorList {
	errs := append(positive(path.Child("window"), q.Window), positive(path.Child("probe", "after"), q.Probe.After)...)
	if q.MinNamespaces < 2 {
		errs = append(errs, field.Invalid(path.Child("minNamespaces"), q.MinNamespaces, "must be at least 2"))
	}
	if *q.MaxPercent < 1 || *q.MaxPercent > 50 {
		errs = append(errs, field.Invalid(path.Child("maxPercent"), *q.MaxPercent, "must be from 1 to 50"))
	}
	if len(q.Probe.Command) > 0 && q.Probe.Image == "" {
		errs = append(errs, field.Required(path.Child("probe", "image"), "set the image that contains probe.command"))
	}
	return errs
}
