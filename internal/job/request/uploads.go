package request

import (
	"encoding/base64"
	"fmt"
	"net/url"
	"regexp"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/validation/field"

	"muster.sh/muster/internal/job/jobview"
)

// uploadURL matches the URL of an uploaded file without an alias. The groups are the file's own name in base64url, and
// the file's name in the pod.
var uploadURL = regexp.MustCompile(`/artifacts/[^/]+/[0-9a-f]{64}/[^/]+/([^/]+)/([^/#]+)$`)

// checkUploads returns an error if two uploaded files of a Spark application have the same name in the pod, where one
// file would replace the other. Different names can collide, because non-ASCII characters become "_".
func checkUploads(k *jobview.Kind, o *unstructured.Unstructured) error {
	spec := []string{"spec"}
	if k == jobview.SparkSchedule {
		spec = []string{"spec", "template"}
	} else if k != jobview.Spark {
		return nil
	}
	type upload struct{ address, name string }
	taken := map[string]upload{}
	for _, path := range [][]string{{"mainApplicationFile"}, {"deps", "pyFiles"}, {"deps", "jars"}, {"deps", "files"}, {"deps", "archives"}} {
		path = slices.Concat(spec, path)
		addresses, _, _ := unstructured.NestedStringSlice(o.Object, path...)
		if address, found, _ := unstructured.NestedString(o.Object, path...); found {
			addresses = []string{address}
		}
		for _, address := range addresses {
			match := uploadURL.FindStringSubmatch(address)
			if match == nil {
				continue
			}
			// The names are only for the message, and the download reports an invalid URL.
			name, _ := base64.RawURLEncoding.DecodeString(match[1])
			inPod, _ := url.PathUnescape(match[2])
			if other, found := taken[match[2]]; found && other.address != address {
				return apierrors.NewInvalid(o.GroupVersionKind().GroupKind(), o.GetName(), field.ErrorList{field.Forbidden(
					field.NewPath(path[0], path[1:]...),
					fmt.Sprintf("the files %.255q and %.255q would both be named %.255q in the pod: rename one file", other.name, name, inPod))})
			}
			taken[match[2]] = upload{address, string(name)}
		}
	}
	return nil
}
