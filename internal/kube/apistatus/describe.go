package apistatus

import (
	"errors"
	"fmt"
	"regexp"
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
		case "metadata.uid": // A patch names the UID of the object that was read.
			return fmt.Sprintf("%s %s was deleted and created again during this request, and is unchanged", details.Kind, details.Name)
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

// AskForPermission is the fix for a request that RBAC has denied.
const AskForPermission = "Ask an administrator of the namespace for permission, for example through the Kubernetes role view to read, " +
	"or edit to make changes."

// denied matches the end of the API server's message for a missing permission. Admission plugins return the same status reason.
var denied = regexp.MustCompile(`User ".*" cannot \w+ resource "[^"]+" in API group "[^"]*" in the namespace "[^"]+"$`)

// Advise is like Describe, but adds the fix for a missing permission in a namespace.
func Advise(err error) string {
	text := Describe(err)
	if apierrors.IsForbidden(err) && denied.MatchString(text) {
		return text + ". " + strings.TrimSuffix(AskForPermission, ".")
	}
	return text
}
