package visibility

import (
	"net/http"

	apidiscoveryv2 "k8s.io/api/apidiscovery/v2"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apiserver/pkg/endpoints"
	"k8s.io/apiserver/pkg/endpoints/discovery"
	"k8s.io/apiserver/pkg/endpoints/discovery/aggregated"
	"k8s.io/client-go/kubernetes/scheme"

	"muster.sh/muster/api/visibility/v1alpha1"
)

// Described lists the discovery and OpenAPI paths, which expose nothing sensitive.
var Described = []string{"/apis", "/apis/" + v1alpha1.GroupVersion.Group, root, "/openapi/v2", "/openapi/v3"}

// resources lists the API's resources. These resources do not support watch or delete, so the namespace controller
// skips them when it deletes a namespace.
var resources = []metav1.APIResource{
	resource("gangs", "gang", "Gang", true, "get", "list"),
	resource("queues", "queue", "Queue", false, "get", "list"),
	resource("nodes", "node", "Node", false, "get", "list"),
	resource("windows", "window", "Window", false, "get", "list", "create"),
	resource("whatifs", "whatif", "WhatIf", true, "create"),
}

func resource(name, singular, kind string, namespaced bool, verbs ...string) metav1.APIResource {
	return metav1.APIResource{
		Name: name, SingularName: singular, Kind: kind, Namespaced: namespaced, Verbs: verbs,
		Group: v1alpha1.GroupVersion.Group, Version: v1alpha1.GroupVersion.Version,
	}
}

// describe registers the discovery and OpenAPI handlers.
func describe(mux *http.ServeMux) {
	version := metav1.GroupVersionForDiscovery{GroupVersion: v1alpha1.GroupVersion.String(), Version: v1alpha1.GroupVersion.Version}
	group := metav1.APIGroup{
		Name: v1alpha1.GroupVersion.Group, Versions: []metav1.GroupVersionForDiscovery{version}, PreferredVersion: version,
	}
	groups := discovery.NewRootAPIsHandler(discovery.DefaultAddresses{}, scheme.Codecs)
	groups.AddGroup(group)
	mux.Handle("GET /apis", aggregated.WrapAggregatedDiscoveryToHandler(groups, aggregatedDiscovery(), nil))
	mux.Handle("GET /apis/"+group.Name, discovery.NewAPIGroupHandler(scheme.Codecs, group))
	document := openAPI()
	mux.HandleFunc("GET /openapi/v2", func(w http.ResponseWriter, _ *http.Request) { reply(w, http.StatusOK, document) })
	mux.Handle("GET "+root, discovery.NewAPIVersionHandler(scheme.Codecs, v1alpha1.GroupVersion,
		discovery.APIResourceListerFunc(func() []metav1.APIResource { return resources })))
}

// aggregatedDiscovery returns the handler for aggregated discovery, which describes the whole API in one response.
func aggregatedDiscovery() http.Handler {
	manager := aggregated.NewResourceManager("apis")
	described, err := endpoints.ConvertGroupVersionIntoToDiscovery(resources)
	if err != nil {
		panic(err) // fails only if resources lists a subresource before its resource
	}
	manager.AddGroupVersion(v1alpha1.GroupVersion.Group, apidiscoveryv2.APIVersionDiscovery{
		Version: v1alpha1.GroupVersion.Version, Resources: described, Freshness: apidiscoveryv2.DiscoveryFreshnessCurrent,
	})
	return manager
}
