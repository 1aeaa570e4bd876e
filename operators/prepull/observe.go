package prepull

import (
	"slices"

	"github.com/distribution/reference"
	corev1 "k8s.io/api/core/v1"
)

// missingImages returns the images that a node does not list in its status.
func missingImages(node *corev1.Node, images []string) []string {
	present := map[string]bool{}
	for _, image := range node.Status.Images {
		for _, name := range image.Names {
			present[fullName(name)] = true
		}
	}
	return slices.DeleteFunc(slices.Clone(images), func(image string) bool { return present[fullName(image)] })
}

// fullName returns an image reference with its registry, and with either a tag or a digest.
func fullName(image string) string {
	if named, err := reference.ParseDockerRef(image); err == nil {
		return named.String()
	}
	return image
}

// whyUnfit returns the reason why a node must not pull now, or "".
func whyUnfit(node *corev1.Node) string {
	for _, c := range node.Status.Conditions {
		switch {
		case c.Type == corev1.NodeDiskPressure && c.Status == corev1.ConditionTrue:
			return "the node is low on disk space (DiskPressure)"
		case c.Type == corev1.NodeReady && c.Status != corev1.ConditionTrue:
			return "the node is not ready"
		}
	}
	return ""
}
