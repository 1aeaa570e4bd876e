package localcluster

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/yaml"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/discovery/cached/memory"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/restmapper"
	"k8s.io/client-go/tools/cache"
	watchtools "k8s.io/client-go/tools/watch"
)

const (
	fieldManager = "muster-local"
	// servedTimeout bounds the wait for an API to be served.
	servedTimeout = time.Minute
)

var crdResource = schema.GroupVersionResource{Group: "apiextensions.k8s.io", Version: "v1", Resource: "customresourcedefinitions"}

// ownObjects returns the API objects that the cluster's components need.
func (s *Spec) ownObjects() ([]*unstructured.Unstructured, error) {
	objects, err := musterObjects(s)
	if err != nil || s.Nodes == 0 {
		return objects, err
	}
	rbac, err := decodeManifest(corednsRBAC)
	if err != nil {
		return nil, fmt.Errorf("CoreDNS's role: %w", err)
	}
	if s.Gateway { // The operators look for the Gateway API when they start.
		gateway, err := renderGateway()
		if err != nil {
			return nil, err
		}
		objects = append(objects, ofKinds(gateway, "CustomResourceDefinition")...)
	}
	return append(objects, rbac...), nil
}

func isDefinition(o *unstructured.Unstructured) bool {
	return o.GetKind() == "CustomResourceDefinition"
}

// objects returns all objects to apply before the schedulers start.
func (s *Spec) objects() ([]*unstructured.Unstructured, error) {
	objects, err := s.ownObjects()
	if err != nil {
		return nil, err
	}
	for _, path := range s.Manifests {
		found, err := readManifests(path)
		if err != nil {
			return nil, err
		}
		objects = append(objects, found...)
	}
	return objects, nil
}

// Apply applies objects with server-side apply. It applies CRDs first and waits until they are established.
func (c *Cluster) Apply(ctx context.Context, objects ...*unstructured.Unstructured) error {
	client, err := dynamic.NewForConfig(c.config)
	if err != nil {
		return fmt.Errorf("create client: %w", err)
	}
	mapper := restmapper.NewDeferredDiscoveryRESTMapper(memory.NewMemCacheClient(c.client.Discovery()))
	var definitions, others []*unstructured.Unstructured
	for _, object := range objects {
		if isDefinition(object) {
			definitions = append(definitions, object)
		} else {
			others = append(others, object)
		}
	}
	for _, object := range slices.Concat(definitions, others) {
		if err := applyOne(ctx, client, mapper, object); err != nil {
			return fmt.Errorf("apply %s %s: %w", object.GetKind(), object.GetName(), err)
		}
		if isDefinition(object) {
			if err := establish(ctx, client, object.GetName()); err != nil {
				return err
			}
			mapper.Reset() // the cached discovery data lacks the new kind
		}
	}
	return nil
}

// establish waits until a CRD is served. If the API server stopped just after accepting the names, only an update makes it continue.
func establish(ctx context.Context, client dynamic.Interface, name string) error {
	crd, err := client.Resource(crdResource).Get(ctx, name, metav1.GetOptions{})
	if err == nil && hasCondition(crd, "NamesAccepted") && !hasCondition(crd, "Established") {
		patch := fmt.Appendf(nil, `{"metadata":{"annotations":{"muster-local/retried":%q}}}`, crd.GetResourceVersion())
		_, err = client.Resource(crdResource).Patch(ctx, name, types.MergePatchType, patch, metav1.PatchOptions{FieldManager: fieldManager})
	}
	if err != nil {
		return fmt.Errorf("establish the CRD %s: %w", name, err)
	}
	return awaitCondition(ctx, client, crdResource, name, "Established")
}

func applyOne(ctx context.Context, client dynamic.Interface, mapper meta.RESTMapper, object *unstructured.Unstructured) error {
	kind := object.GroupVersionKind()
	mapping, err := mapper.RESTMapping(kind.GroupKind(), kind.Version)
	if err != nil {
		return err
	}
	var resource dynamic.ResourceInterface = client.Resource(mapping.Resource)
	if mapping.Scope.Name() == meta.RESTScopeNameNamespace {
		namespace := object.GetNamespace()
		if namespace == "" {
			namespace = metav1.NamespaceDefault
		}
		resource = client.Resource(mapping.Resource).Namespace(namespace)
	}
	_, err = resource.Apply(ctx, object.GetName(), object, metav1.ApplyOptions{FieldManager: fieldManager, Force: true})
	return err
}

// awaitCondition waits until a cluster-scoped object has the given condition with status True.
func awaitCondition(ctx context.Context, client dynamic.Interface, resource schema.GroupVersionResource, name, condition string) error {
	ctx, cancel := context.WithTimeout(ctx, servedTimeout)
	defer cancel()
	selector := "metadata.name=" + name
	list := &cache.ListWatch{
		ListWithContextFunc: func(ctx context.Context, options metav1.ListOptions) (runtime.Object, error) {
			options.FieldSelector = selector
			return client.Resource(resource).List(ctx, options)
		},
		WatchFuncWithContext: func(ctx context.Context, options metav1.ListOptions) (watch.Interface, error) {
			options.FieldSelector = selector
			return client.Resource(resource).Watch(ctx, options)
		},
	}
	_, err := watchtools.UntilWithSync(ctx, list, &unstructured.Unstructured{}, nil, func(event watch.Event) (bool, error) {
		object, ok := event.Object.(*unstructured.Unstructured)
		return ok && hasCondition(object, condition), nil
	})
	if err != nil {
		return fmt.Errorf("wait until %s %s is %s: %w", resource.Resource, name, condition, err)
	}
	return nil
}

func hasCondition(object *unstructured.Unstructured, name string) bool {
	conditions, _, _ := unstructured.NestedSlice(object.Object, "status", "conditions")
	return slices.ContainsFunc(conditions, func(item any) bool {
		condition, ok := item.(map[string]any)
		return ok && condition["type"] == name && condition["status"] == "True"
	})
}

// readManifests reads the objects in a file, or in every YAML and JSON file below a directory.
func readManifests(path string) ([]*unstructured.Unstructured, error) {
	var objects []*unstructured.Unstructured
	err := filepath.WalkDir(path, func(file string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		if file != path && !slices.Contains([]string{".yaml", ".yml", ".json"}, filepath.Ext(file)) {
			return nil
		}
		data, err := os.ReadFile(file)
		if err != nil {
			return err
		}
		found, err := decodeManifest(data)
		if err != nil {
			return fmt.Errorf("%s: %w", file, err)
		}
		objects = append(objects, found...)
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("read manifests: %w", err)
	}
	return objects, nil
}

func decodeManifest(data []byte) ([]*unstructured.Unstructured, error) {
	decoder := yaml.NewYAMLOrJSONDecoder(bytes.NewReader(data), 4096)
	var objects []*unstructured.Unstructured
	for {
		object := &unstructured.Unstructured{}
		err := decoder.Decode(&object.Object)
		if errors.Is(err, io.EOF) {
			return objects, nil
		}
		if err != nil {
			return nil, err
		}
		if len(object.Object) == 0 {
			continue // the document has only comments
		}
		if object.GetKind() == "" || object.GetName() == "" {
			return nil, errors.New("an object has no kind or no name")
		}
		objects = append(objects, object)
	}
}
