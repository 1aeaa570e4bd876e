package apistatus

import (
	"errors"
	"fmt"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
)

// Describe returns the message to show to a user for an error, which may wrap an error of the Kubernetes API.
//
// Muster's CRDs validate names with a rule on the whole object. The API server reports such a rule under the field
// "<nil>", after its own rule for names, which is looser. Describe keeps only the CRD's message.
func Describe(err error) string {
	var status *apierrors.StatusError
	if !errors.As(err, &status) || !apierrors.IsInvalid(status) || status.ErrStatus.Details == nil {
		return err.Error()
	}
	details := status.ErrStatus.Details
	var rules, others []string
	for _, c := range details.Causes {
		switch c.Field {
		case "<nil>":
			rules = append(rules, strings.TrimPrefix(c.Message, "Invalid value: "))
		case "metadata.name":
		default:
			others = append(others, c.Field+": "+c.Message)
		}
	}
	if len(rules) == 0 {
		return err.Error()
	}
	message := fmt.Sprintf("%s %q is invalid: %s", details.Kind, details.Name, strings.Join(append(rules, others...), "; "))
	return strings.Replace(err.Error(), status.Error(), message, 1)
}
