package jobs

import (
	"errors"
	"net/http"
	"strings"
	"testing"

	authorizationv1 "k8s.io/api/authorization/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/kubernetes/fake"
	clienttesting "k8s.io/client-go/testing"

	"muster.sh/muster/notebooks-api/auth"
	"muster.sh/muster/notebooks-api/problem"
)

func TestALargeManifestIsAuthorizedBeforeItIsParsed(t *testing.T) {
	cluster := fake.NewClientset()
	cluster.PrependReactor("create", "selfsubjectaccessreviews", func(action clienttesting.Action) (bool, runtime.Object, error) {
		review := action.(clienttesting.CreateAction).GetObject().(*authorizationv1.SelfSubjectAccessReview)
		attributes := review.Spec.ResourceAttributes
		review.Status.Allowed = attributes.Namespace == "own" && attributes.Resource == "cronjobs"
		return true, review, nil
	})
	a := &API{access: auth.NewAccess(cluster)}
	body := []byte("a: &a " + strings.Repeat("x", 100_000) + "\nb: [" + strings.Repeat("*a,", 10_000) + "]")
	for namespace, want := range map[string]int{"other": http.StatusForbidden, "own": http.StatusRequestEntityTooLarge, "": http.StatusRequestEntityTooLarge} {
		_, err := a.submitJob(auth.With(t.Context(), &auth.Caller{Name: "ann"}), &SubmitRequest{SubmitParameters{Namespace: namespace}, body})
		if p := (*problem.Problem)(nil); !errors.As(err, &p) || p.Status != want {
			t.Errorf("namespace %q: got %v, want status %d", namespace, err, want)
		}
	}
}

func TestLongListsAreNotMergedWithATemplate(t *testing.T) {
	template := &Template{Kind: "Job", Manifest: map[string]any{"apiVersion": "batch/v1", "kind": "Job"}}
	for items, refused := range map[int]bool{maxMergedItems: false, maxMergedItems + 1: true} {
		o, err := parseManifest([]byte("spec: {template: {spec: {containers: [{name: main, args: [" + strings.Repeat("x,", items-1) + "]}]}}}"))
		if err != nil {
			t.Fatal(err)
		}
		if _, _, err := template.merge(o); (err != nil) != refused {
			t.Errorf("%d items: got %v, want refused=%v", items, err, refused)
		}
	}
}
