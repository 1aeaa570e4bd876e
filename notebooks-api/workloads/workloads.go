// Package workloads serves the long-running workloads, Microservices and LightVMs, under /v1/services and /v1/vms.
// The operations are in the packages servicespec and vmspec, which the CLI also uses. Every request to the cluster
// has the caller's permissions, and no response contains data from a Secret.
package workloads

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/danielgtaylor/huma/v2"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/kube/lenient"
	"muster.sh/muster/notebooks-api/auth"
	"muster.sh/muster/notebooks-api/problem"
	"muster.sh/muster/notebooks-api/server"
)

// API serves Microservices and LightVMs.
type API struct {
	objects client.Client
	config  *rest.Config
	// BindNamespaces is the scheduler's setting queues.bindNamespaces.
	BindNamespaces bool
}

// usedKinds are the namespaced kinds that the operations read or write. This list replaces API discovery, because
// discovery requests carry no caller whose credentials could be used.
var usedKinds = map[schema.GroupVersion][]string{
	v1alpha1.GroupVersion:     {"Microservice", "LightVM", "Notebook"},
	corev1.SchemeGroupVersion: {"Pod", "Event", "Secret", "PersistentVolumeClaim"},
	appsv1.SchemeGroupVersion: {"ControllerRevision"},
}

// New returns an API. The configuration and the HTTP client must act as the caller; see [auth.Client].
func New(config *rest.Config, asCaller *http.Client) (*API, error) {
	scheme, mapper := runtime.NewScheme(), meta.NewDefaultRESTMapper(nil)
	if err := errors.Join(v1alpha1.AddToScheme(scheme), corev1.AddToScheme(scheme), appsv1.AddToScheme(scheme)); err != nil {
		return nil, err
	}
	for version, kinds := range usedKinds {
		for _, kind := range kinds {
			mapper.Add(version.WithKind(kind), meta.RESTScopeNamespace)
		}
	}
	mapper.Add(corev1.SchemeGroupVersion.WithKind("Namespace"), meta.RESTScopeRoot)
	config = rest.CopyConfig(config)
	config.WarningHandler = rest.NoWarnings{}
	config.ContentType = runtime.ContentTypeJSON // The memory budget is calibrated for JSON.
	objects, err := client.New(config, client.Options{HTTPClient: asCaller, Scheme: scheme, Mapper: mapper})
	if err != nil {
		return nil, err
	}
	return &API{objects: lenient.Client{Client: client.WithFieldOwner(objects, "muster-api")}, config: config}, nil
}

// Objects returns the client, which acts as the caller of each request.
func (a *API) Objects() client.Client { return a.objects }

// Register adds the routes.
func (a *API) Register(api huma.API) {
	a.registerServices(api)
	a.registerVMs(api)
}

// collection is the route of one kind.
type collection struct{ noun, path string }

// ObjectRequest selects one workload.
type ObjectRequest struct {
	ID  string `path:"id" maxLength:"320" doc:"The workload's ID, in the form NAMESPACE.NAME, such as team.shop."`
	UID string `query:"uid" maxLength:"64" doc:"Fail with status 404 unless the workload has this UID, which differs after it was deleted and created again."`
}

// ListRequest selects a namespace.
type ListRequest struct {
	Namespace string `query:"namespace" doc:"The namespace to list. Defaults to your default namespace."`
}

// Identity names a new workload.
type Identity struct {
	Namespace string `json:"namespace,omitempty" maxLength:"63" doc:"The workload's namespace. Defaults to your default namespace."`
	Name      string `json:"name" minLength:"1" maxLength:"253" doc:"The workload's name. Use lowercase letters, digits and dashes."`
}

// Response is a response with a body.
type Response[T any] struct{ Body T }

// Created is the response for a new workload.
type Created[T any] struct {
	Location string `header:"Location" doc:"The path of the new workload."`
	Body     T
}

// idOf returns the ID of a workload. The name of a namespace has no dots.
func idOf(object metav1.Object) string { return object.GetNamespace() + "." + object.GetName() }

func namespaceOrHome(ctx context.Context, namespace string) string {
	return cmp.Or(namespace, auth.From(ctx).Home())
}

// metadata returns the metadata of a new workload.
func (i *Identity) metadata(ctx context.Context) metav1.ObjectMeta {
	return metav1.ObjectMeta{
		Namespace: namespaceOrHome(ctx, i.Namespace), Name: i.Name,
		Annotations: map[string]string{v1alpha1.SubmittedByAnnotation: auth.From(ctx).Name},
	}
}

// find reads a workload. A workload that the caller may not see gets the same response as a missing one.
func (a *API) find(ctx context.Context, in collection, r *ObjectRequest, into client.Object) error {
	if namespace, name, isValid := server.SplitID(r.ID); isValid {
		err := a.objects.Get(ctx, client.ObjectKey{Namespace: namespace, Name: name}, into)
		isOther := err == nil && r.UID != "" && r.UID != string(into.GetUID())
		if !isOther && !apierrors.IsNotFound(err) && !apierrors.IsForbidden(err) {
			return problem.Of(err)
		}
	}
	return problem.New(http.StatusNotFound, fmt.Sprintf("%s %.100q does not exist, or you do not have permission to see it", in.noun, r.ID),
		"Use an id from GET "+in.path+".")
}

// change reads a workload, records it as the subject of the request, and runs an operation.
func (a *API) change(ctx context.Context, in collection, r *ObjectRequest, into client.Object, operation func() error) error {
	if err := a.find(ctx, in, r, into); err != nil {
		return err
	}
	server.Note(ctx, in.noun, r.ID)
	return problemOf(operation())
}

// create records a new workload as the subject of the request, and runs the operation that creates it.
func create(ctx context.Context, in collection, object metav1.Object, operation func() error) error {
	server.Note(ctx, in.noun, idOf(object))
	switch err := operation(); {
	case apierrors.IsNotFound(err):
		return problem.New(http.StatusNotFound,
			fmt.Sprintf("namespace %s does not exist, or Muster's CRDs are not installed", object.GetNamespace()),
			"Use another namespace, or ask an administrator to install Muster's chart with operators.enabled.")
	case apierrors.IsAlreadyExists(err):
		return locate(problem.New(http.StatusConflict,
			fmt.Sprintf("%s %s already exists in namespace %s", in.noun, object.GetName(), object.GetNamespace()),
			"Choose another name."), "name")
	default:
		return problemOf(err)
	}
}
