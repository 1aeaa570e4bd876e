// Package imageerror lists the reasons with which a kubelet reports that a container's image is unavailable.
package imageerror

// pullFailed lists the possible causes of a failed pull. The kubelet reports the same reason for all of them.
const pullFailed = "cannot be pulled: it does not exist, or its registry is unreachable or requires credentials"

var problems = map[string]string{
	"ErrImagePull":              pullFailed,
	"ImagePullBackOff":          pullFailed,
	"InvalidImageName":          "has an invalid name",
	"ErrImageNeverPull":         "is not on the node, and imagePullPolicy is Never",
	"ImageInspectError":         "cannot be read on the node",
	"RegistryUnavailable":       "cannot be pulled: its registry is unavailable",
	"SignatureValidationFailed": "has no valid signature",
}

// Is reports whether the reason of a waiting container means that its image is unavailable.
func Is(reason string) bool { return problems[reason] != "" }

// Describe returns a phrase that completes the sentence "The image ...", or "" if the reason is not about the image.
func Describe(reason string) string { return problems[reason] }
