package v1alpha1

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

// GroupVersion is the API group and the version of this package.
var GroupVersion = schema.GroupVersion{Group: "muster.sh", Version: "v1alpha1"}

// The API resources of the kinds in this package.
var (
	ReservationResource     = GroupVersion.WithResource("reservations")
	NetworkProfileResource  = GroupVersion.WithResource("networkprofiles")
	NetworkStateResource    = GroupVersion.WithResource("networkstates")
	NotebookResource        = GroupVersion.WithResource("notebooks")
	MicroserviceResource    = GroupVersion.WithResource("microservices")
	LightVMResource         = GroupVersion.WithResource("lightvms")
	IPPoolResource          = GroupVersion.WithResource("ippools")
	IPReservationResource   = GroupVersion.WithResource("ipreservations")
	AlertRuleResource       = GroupVersion.WithResource("alertrules")
	ImagePullResource       = GroupVersion.WithResource("imagepulls")
	FlavorResource          = GroupVersion.WithResource("flavors")
	NodeWindowResource      = GroupVersion.WithResource("nodewindows")
	ColocationStateResource = GroupVersion.WithResource("colocationstates")
)

var schemeBuilder = runtime.NewSchemeBuilder(func(scheme *runtime.Scheme) error {
	scheme.AddKnownTypes(GroupVersion, &Reservation{}, &ReservationList{}, &NetworkProfile{}, &NetworkProfileList{},
		&NetworkState{}, &NetworkStateList{}, &Notebook{}, &NotebookList{})
	scheme.AddKnownTypes(GroupVersion, &Microservice{}, &MicroserviceList{}, &LightVM{}, &LightVMList{})
	scheme.AddKnownTypes(GroupVersion, &IPPool{}, &IPPoolList{}, &IPReservation{}, &IPReservationList{}, &AlertRule{}, &AlertRuleList{})
	scheme.AddKnownTypes(GroupVersion, &ImagePull{}, &ImagePullList{}, &ColocationState{}, &ColocationStateList{}, &Flavor{}, &FlavorList{})
	scheme.AddKnownTypes(GroupVersion, &NodeWindow{}, &NodeWindowList{})
	metav1.AddToGroupVersion(scheme, GroupVersion)
	return nil
})

// AddToScheme registers the types of this package with a scheme.
var AddToScheme = schemeBuilder.AddToScheme
