package jobs

import (
	"errors"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"muster.sh/muster/notebooks-api/problem"
)

// at records the part of the request that a problem is about, so that a form can show the problem at its field.
func at(location string, p *problem.Problem) error {
	p.Wrong = append(p.Wrong, problem.FieldError{Location: location, Message: p.Title})
	return p
}

// withFields converts an error to a problem that lists the manifest fields that the API server has rejected.
func withFields(err error) error {
	const maxFields, maxLength = 20, 1000
	var status *apierrors.StatusError
	var p *problem.Problem
	converted := problem.Of(err)
	if !errors.As(converted, &p) || !errors.As(err, &status) || !apierrors.IsInvalid(err) || status.ErrStatus.Details == nil {
		return converted
	}
	for _, c := range status.ErrStatus.Details.Causes {
		if len(p.Wrong) < maxFields && !slices.Contains([]string{"", "<nil>"}, c.Field) && len(c.Field)+len(c.Message) <= maxLength {
			p.Wrong = append(p.Wrong, problem.FieldError{Location: "body." + c.Field, Message: c.Message})
		}
	}
	return p
}
