package v1alpha1

import "k8s.io/apimachinery/pkg/util/validation/field"

// PrePull configures the scheduler's part of image pre-pull.
type PrePull struct {
	// Enabled makes the scheduler create an ImagePull for each gang whose nodes are known before its pods are bound.
	// The operators need the same setting. Defaults to false.
	Enabled bool `json:"enabled,omitempty"`
}

// ImagePulls configures the ImagePull controller.
type ImagePulls struct {
	// Enabled makes the operators create the pods that pull the images of ImagePulls. Defaults to false.
	Enabled bool `json:"enabled,omitempty"`
	// MaxPullsPerQueue is the maximum number of pre-pull pods that the gangs of one queue run at the same time. Defaults
	// to 16.
	MaxPullsPerQueue int `json:"maxPullsPerQueue,omitempty"`
}

func (p *ImagePulls) setDefaults() {
	if p.MaxPullsPerQueue == 0 {
		p.MaxPullsPerQueue = 16
	}
}

func (p *ImagePulls) validate(path *field.Path) field.ErrorList {
	if p.MaxPullsPerQueue < 1 {
		return field.ErrorList{field.Invalid(path.Child("maxPullsPerQueue"), p.MaxPullsPerQueue, "must be at least 1")}
	}
	return nil
}
