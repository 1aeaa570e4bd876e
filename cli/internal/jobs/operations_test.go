package jobs

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"testing"

	sparkv1alpha1 "github.com/kubeflow/spark-operator/v2/api/v1alpha1"
	sparkv1beta2 "github.com/kubeflow/spark-operator/v2/api/v1beta2"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/fake"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/workload"
	"muster.sh/muster/internal/job/jobview"
)

// A SparkConnect re-creates its application, so the operations must change the SparkConnect.
func TestSuspendAndKillApplyToTheSparkConnect(t *testing.T) {
	known, err := jobview.NewScheme()
	if err != nil {
		t.Fatal(err)
	}
	if err := sparkv1alpha1.AddToScheme(known); err != nil {
		t.Fatal(err)
	}
	conn := &sparkv1alpha1.SparkConnect{ObjectMeta: metav1.ObjectMeta{Namespace: "a", Name: "shell", UID: "connect"}}
	app := &sparkv1beta2.SparkApplication{ObjectMeta: metav1.ObjectMeta{
		Namespace: "a", Name: "shell",
		OwnerReferences: []metav1.OwnerReference{*metav1.NewControllerRef(conn, sparkv1alpha1.SchemeGroupVersion.WithKind("SparkConnect"))},
	}}
	c := directJobs{&apiclient.Cluster{WithWatch: fake.NewClientBuilder().WithScheme(known).WithObjects(conn, app).Build(), Namespace: "a"}}
	j, err := workload.Find(t.Context(), c.Cluster, "shell", jobview.All)
	if err != nil {
		t.Fatal(err)
	}
	key := client.ObjectKeyFromObject(conn)
	for _, suspended := range []bool{true, false} {
		if err := c.SuspendJob(t.Context(), &j.Job, suspended); err != nil {
			t.Fatal(err)
		}
		if err := c.Get(t.Context(), key, conn); err != nil {
			t.Fatal(err)
		}
		if annotated := conn.Annotations[v1alpha1.SuspendAnnotation] == "true"; annotated != suspended {
			t.Errorf("suspended %v, the SparkConnect has the annotations %v", suspended, conn.Annotations)
		}
	}
	if err := c.KillJob(t.Context(), &j.Job); err != nil {
		t.Fatal(err)
	}
	if err := c.Get(t.Context(), key, conn); !apierrors.IsNotFound(err) {
		t.Errorf("the SparkConnect still exists (%v)", err)
	}
}

// The fake client ignores UIDs, which the API server enforces.
func TestOperationsNameTheUIDOfTheirJob(t *testing.T) {
	known, err := jobview.NewScheme()
	if err != nil {
		t.Fatal(err)
	}
	var sent []types.UID
	recorder := interceptor.Funcs{
		Patch: func(_ context.Context, _ client.WithWatch, o client.Object, patch client.Patch, _ ...client.PatchOption) error {
			var fields metav1.PartialObjectMetadata
			text, _ := patch.Data(o)
			err := json.Unmarshal(text, &fields)
			sent = append(sent, fields.UID)
			return err
		},
		Delete: func(_ context.Context, _ client.WithWatch, _ client.Object, options ...client.DeleteOption) error {
			if p := new(client.DeleteOptions).ApplyOptions(options).Preconditions; p != nil && p.UID != nil {
				sent = append(sent, *p.UID)
			}
			return nil
		},
	}
	app := &sparkv1beta2.SparkApplication{ObjectMeta: metav1.ObjectMeta{Namespace: "a", Name: "etl", UID: "first"}}
	objects := fake.NewClientBuilder().WithScheme(known).WithObjects(app).WithInterceptorFuncs(recorder).Build()
	c := directJobs{&apiclient.Cluster{WithWatch: objects, Namespace: "a"}}
	j, err := workload.Find(t.Context(), c.Cluster, "etl", jobview.All)
	if err == nil {
		err = errors.Join(c.SuspendJob(t.Context(), &j.Job, true), c.KillJob(t.Context(), &j.Job))
	}
	if err != nil || !slices.Equal(sent, []types.UID{"first", "first"}) {
		t.Errorf("the requests name the UIDs %q, and return the error %v", sent, err)
	}
}
