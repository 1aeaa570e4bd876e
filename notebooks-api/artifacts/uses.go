package artifacts

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"muster.sh/muster/internal/job/jobview"
)

// use is a schedule or an unfinished job that refers to a file.
type use struct {
	kind *jobview.Kind
	name string
}

// reference matches the namespace, the digest and the encoded name in a download URL. It ignores the host, because a
// server can have several addresses.
var reference = regexp.MustCompile(fetchPath + `/([a-z0-9-]+)/([0-9a-f]{64})/[\w-]+/([\w-]+)/`)

// findUses returns the uses of a namespace's files by bucket key. Only objects in that namespace count, so that one
// tenant cannot use up the quota of another. It lists the objects from the API server instead of a cache, so the
// result is either current and complete, or an error.
func (s *Store) findUses(ctx context.Context, namespace string) (map[string][]use, error) {
	const pageSize = 100
	uses := map[string][]use{}
	for _, kind := range jobview.Jobs {
		options := metav1.ListOptions{LabelSelector: kind.Selector().String(), Limit: pageSize}
		for {
			page, err := s.Cluster.Resource(kind.Resource()).Namespace(namespace).List(ctx, options)
			if apierrors.IsNotFound(err) && options.Continue == "" {
				break // The kind's CRD is not installed.
			}
			if err != nil {
				return nil, fmt.Errorf("list the %s of namespace %s: %w", kind.Resource().Resource, namespace, err)
			}
			for i := range page.Items {
				for _, key := range neededKeys(kind, &page.Items[i]) {
					uses[key] = append(uses[key], use{kind, page.Items[i].GetName()})
				}
			}
			if options.Continue = page.GetContinue(); options.Continue == "" {
				break
			}
		}
	}
	return uses, nil
}

// neededKeys returns the bucket keys of the files whose URLs are in the spec of a schedule or an unfinished job.
func neededKeys(kind *jobview.Kind, o *unstructured.Unstructured) []string {
	spec, _ := json.Marshal(o.Object["spec"]) // The spec was decoded from JSON.
	var keys []string
	for _, match := range reference.FindAllSubmatch(spec, -1) {
		if name, err := base64.RawURLEncoding.DecodeString(string(match[3])); err == nil {
			keys = append(keys, (&file{namespace: string(match[1]), name: string(name), sha256: string(match[2])}).key())
		}
	}
	if len(keys) > 0 && !kind.IsSchedule() {
		if job := kind.Stored(o); job.IsFinished() {
			return nil
		}
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}
