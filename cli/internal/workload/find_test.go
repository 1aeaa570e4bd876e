package workload

import (
	"context"
	"errors"
	"strings"
	"testing"

	batchv1 "k8s.io/api/batch/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/internal/job/jobview"
)

func TestANameIsResolvedWithAdvice(t *testing.T) {
	known, err := jobview.NewScheme()
	if err := errors.Join(err, v1alpha1.AddToScheme(known)); err != nil {
		t.Fatal(err)
	}
	web := metav1.ObjectMeta{Namespace: "a", Name: "web"}
	gang := &batchv1.Job{ObjectMeta: web}
	gang.Spec.Template.Annotations = map[string]string{"muster.sh/gang-members": "1"}
	withoutJobCRDs := interceptor.Funcs{Get: func(ctx context.Context, c client.WithWatch, key client.ObjectKey, o client.Object, _ ...client.GetOption) error {
		if k := jobview.Named(o.GetObjectKind().GroupVersionKind().Kind); !k.IsBuiltIn() && k != jobview.Microservice {
			return &meta.NoKindMatchError{}
		}
		return c.Get(ctx, key, o)
	}}
	objects := fake.NewClientBuilder().WithScheme(known).WithInterceptorFuncs(withoutJobCRDs).
		WithObjects(&batchv1.Job{ObjectMeta: metav1.ObjectMeta{Namespace: "a", Name: "plain"}}).
		WithObjects(gang, &v1alpha1.Microservice{ObjectMeta: metav1.ObjectMeta{Namespace: "a", Name: "api"}}, &v1alpha1.Microservice{ObjectMeta: web}).Build()
	for name, want := range map[string]string{
		"web":          "using job/web; for the Microservice of the same name, write service/web",
		"job/web":      "",
		"nosuch":       "there is no job nosuch in namespace a",
		"service/shpo": `there is no service shpo in namespace a; run "muster service list -n a"`,
		"plain":        "the Job plain is not a job of Muster",
		"shop":         `run "muster explain shop -n a"`,
		"deployment/x": `run "muster explain deployment/x -n a"`,
		"spark/pi":     "install Muster's chart",
	} {
		got := ""
		c := &apiclient.Cluster{WithWatch: objects, Namespace: "a", Note: func(text string) { got += text }}
		if _, err := Find(t.Context(), c, name, jobview.All); err != nil {
			got += err.Error()
		}
		if !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
	c := &apiclient.Cluster{WithWatch: objects, Namespace: "a"}
	if _, err := FindJob(t.Context(), c, "api"); err == nil || !strings.Contains(err.Error(), "service/api is a Microservice") {
		t.Errorf("a service is looked up as a job with the error %v", err)
	}
}

func TestABareNameMeansTheRayJobAndNotItsSubmitter(t *testing.T) {
	known, err := jobview.NewScheme()
	if err != nil {
		t.Fatal(err)
	}
	ray := jobview.Ray.Object()
	ray.SetNamespace("a")
	ray.SetName("ra")
	submitter := &batchv1.Job{ObjectMeta: metav1.ObjectMeta{
		Namespace: "a", Name: "ra", OwnerReferences: []metav1.OwnerReference{*metav1.NewControllerRef(ray, ray.GroupVersionKind())},
	}}
	submitter.Spec.Template.Annotations = map[string]string{"muster.sh/gang-members": "1"}
	c := &apiclient.Cluster{WithWatch: fake.NewClientBuilder().WithScheme(known).WithObjects(ray, submitter).Build(), Namespace: "a"}
	for name, want := range map[string]*jobview.Kind{"ra": jobview.Ray, "job/ra": jobview.BatchJob} {
		if j, err := FindJob(t.Context(), c, name); err != nil || j.Kind != want {
			t.Errorf("%s: got %v and the error %v, want a %s", name, j, err, want.API)
		}
	}
}
