package request

import (
	"encoding/base64"
	"strings"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"muster.sh/muster/internal/job/jobview"
)

func TestUploadsWithTheSameNameInThePodAreRefused(t *testing.T) {
	address := func(name, inPod string) string {
		return "http://api/artifacts/a/" + strings.Repeat("0", 64) + "/signature/" + base64.RawURLEncoding.EncodeToString([]byte(name)) + "/" + inPod
	}
	application := func(dependency string) *unstructured.Unstructured {
		return &unstructured.Unstructured{Object: map[string]any{"spec": map[string]any{
			"mainApplicationFile": address("é.py", "_.py"), "deps": map[string]any{"pyFiles": []any{dependency}},
		}}}
	}
	colliding := application(address("è.py", "_.py"))
	for kind, o := range map[*jobview.Kind]*unstructured.Unstructured{
		jobview.Spark: colliding, jobview.SparkSchedule: wrap(jobview.SparkSchedule, colliding),
	} {
		_, err := Create(t.Context(), nil, &Submission{Kind: kind, Object: o})
		if !apierrors.IsInvalid(err) || !strings.Contains(err.Error(), `"é.py" and "è.py"`) {
			t.Errorf("%s: got %v, want an error that names both files", kind.API, err)
		}
	}
	for _, dependency := range []string{address("é.py", "_.py"), address("è.py", "_.py#other.py"), address("a.py", "a.py"), "s3a://bucket/_.py"} {
		if err := checkUploads(jobview.Spark, application(dependency)); err != nil {
			t.Errorf("%s: %v", dependency, err)
		}
	}
}
