// Package jobview is the workload model: the registry of kinds, and the status of a workload of any kind.
// The CLI, the HTTP API and the operators all use it, so they report the same status.
//
// To add a kind, write one file that declares its Kind, add it to All, and run "make generate".
package jobview

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/kube/lenient"
)

// All lists every workload kind. If a name matches workloads of several kinds, the matches are listed in this order.
var All = []*Kind{
	Spark, TensorFlow, Submitted, BatchJob, PyTorch, Ray, JobSet, TrainJob,
	SparkSchedule, Schedule, SparkConnect, Notebook, Microservice, LightVM,
}

// Jobs lists the workload kinds that appear in job listings. Servers are excluded, because scripts delete all the jobs
// that they list.
var Jobs = slices.DeleteFunc(slices.Clone(All), func(k *Kind) bool { return k.Class == ServerClass })

// Schedules lists the workload kinds that create jobs.
var Schedules = []*Kind{SparkSchedule, Schedule}

// Class groups kinds by how long their workloads live.
type Class int

// The classes.
const (
	// JobClass workloads run to completion.
	JobClass Class = iota
	// ScheduleClass workloads create jobs, and have no pods of their own.
	ScheduleClass
	// ServerClass workloads run until they are stopped.
	ServerClass
)

// Kind describes a kind of workload.
type Kind struct {
	// Name is the prefix that users write, such as spark, and API is the Kubernetes kind.
	Name, API string
	Version   schema.GroupVersion
	// Title names the kind in a sentence, and Caption in a table. Caption defaults to API.
	Title, Caption string
	// Aliases are accepted prefixes besides Name, API and the name of the resource.
	Aliases []string
	Class   Class
	// Runs is the kind of the jobs that a schedule creates. It is nil for other classes.
	Runs *Kind
	// External reports whether another project provides the CRD and its operator. A cluster may not have that CRD and
	// operator installed.
	External bool
	// Templates are the paths of the pod templates that the CRD does not validate.
	Templates []string
	// Label is the pod label whose value identifies the workload. See LabelOf.
	Label string
	// GangOwner is the object that the scheduler names as the owner of a gang whose pods do not exist yet, if that is not the workload.
	GangOwner Owner
	// Role returns the role of a pod, such as driver or worker-1.
	Role func(*corev1.Pod) string
	// Container returns the name of the main container of a pod.
	Container func(*corev1.Pod) string
	// HasUI reports whether the driver serves a web UI.
	HasUI bool
	// Deadline is the path of the field that limits the runtime in seconds, or nil.
	Deadline []string
	// Fields is a struct with the fields that Muster reads from an object. Fields is set only if the kind has no Go
	// type.
	Fields any

	// selected is a label selector for the objects that are workloads of this kind. chosen is an optional additional
	// filter.
	selected string
	chosen   func(client.Object) bool
	// typed decodes an object from the API server into the kind's Go type. If typed is nil, the kind has no Go type,
	// and the function read receives the unstructured object.
	typed func(*unstructured.Unstructured) client.Object
	// read returns the state that the object itself reports.
	read func(client.Object) Job
	// run returns the progress of the job's current run. The field is nil for kinds that do not support the annotations
	// for dependencies and time limits.
	run func(client.Object) Run
	// group returns the value that the label in the field Label has on the workload's pods. Defaults to the name of the
	// object.
	group func(client.Object) string
	// secondLabel is another pod label that selects more pods of the workload. secondGroup returns the value of that
	// label.
	secondLabel string
	secondGroup func(client.Object) string
	// claims reports whether a pod with the label Label or secondLabel belongs to this kind. If claims is nil, all such
	// pods belong to the kind.
	claims func(*corev1.Pod) bool
	// flavorsInPods reports whether the flavors in the workload's own annotations reach the scheduler only if the workload is
	// submitted through Muster, which copies them to its pod templates.
	flavorsInPods bool
	// runsWithPods reports whether the workload counts as running as soon as one of its pods is running.
	runsWithPods bool
	// runsSpark reports whether the kind's pods run Spark, so that their exit codes have Spark's meanings.
	runsSpark bool
	// resubmitsDriver reports whether a failed driver is replaced after a delay. During the delay, the workload counts
	// as running, like the underlying SparkApplication.
	resubmitsDriver bool
	// podSets returns the groups of pods that the object's spec defines. The field is nil if only the kind's operator
	// can compute the pods.
	podSets func(client.Object) []PodSet
	// planned returns the resource requests of a workload that has not started, for kinds without podSets. The function
	// may be slow, and may be nil.
	planned func(client.Object) corev1.ResourceList
	// suspend is the path of the field that suspends the workload, or nil.
	suspend []string
	// suspendAlso is the path of another field that must be true while the workload is suspended, or nil.
	suspendAlso []string
	// suspendable reports whether a particular workload can be suspended, if its kind has a suspend field. Defaults to
	// true.
	suspendable func(client.Object) bool
	// queueFields returns the paths of the fields that name the queue and the PriorityClass. The field is nil if the
	// queue and the PriorityClass cannot be changed.
	queueFields func(client.Object) (queue, priority [][]string)
	// complete fills in the defaults of a manifest that is submitted.
	complete func(o *unstructured.Unstructured, schedulerName string) error
	// lead lists the roles whose log is shown by default, in order of preference.
	lead []string
}

// Owner identifies an object by its kind, which can be empty, and by a name in which %s stands for the workload's name.
type Owner struct{ Kind, Name string }

// Named returns the kind with a name or alias in any letter case, or nil.
func Named(name string) *Kind {
	name, _, _ = strings.Cut(strings.ToLower(name), ".") // As in kubectl, the name may be followed by an API group.
	for _, k := range All {
		if name == k.Name || name == strings.ToLower(k.API) || name == k.Resource().Resource || slices.Contains(k.Aliases, name) {
			return k
		}
	}
	return nil
}

// Names returns the names of kinds, separated by commas.
func Names(kinds []*Kind) string {
	names := make([]string, len(kinds))
	for i, k := range kinds {
		names[i] = k.Name
	}
	return strings.Join(names, ", ")
}

// Manifests returns the Kubernetes kinds among the given kinds that users can submit, as an English list with a conjunction.
func Manifests(kinds []*Kind, conjunction string) string {
	var names []string
	for _, k := range kinds {
		if k.CanSubmit() {
			names = append(names, k.API)
		}
	}
	last := len(names) - 1
	return strings.Join(names[:last], ", ") + " " + conjunction + " " + names[last]
}

// Resource returns the GroupVersionResource of the kind.
func (k *Kind) Resource() schema.GroupVersionResource {
	return k.Version.WithResource(strings.ToLower(k.API) + "s")
}

// IsBuiltIn reports whether every cluster has the kind.
func (k *Kind) IsBuiltIn() bool {
	return k.Version == corev1.SchemeGroupVersion || k.Version == batchv1.SchemeGroupVersion
}

// IsSchedule reports whether the kind creates jobs instead of pods.
func (k *Kind) IsSchedule() bool { return k.Class == ScheduleClass }

// HasGoType reports whether the kind has a Go type, which NewScheme registers.
func (k *Kind) HasGoType() bool { return k.typed != nil }

// CanSubmit reports whether users can submit a manifest of the kind.
func (k *Kind) CanSubmit() bool { return k != Submitted }

// IsChosen reports whether Muster treats an object as a workload of this Kind. For some Kubernetes kinds, such as Job,
// only some objects are workloads.
func (k *Kind) IsChosen(o client.Object) bool {
	return k.Selector().Matches(labels.Set(o.GetLabels())) && (k.chosen == nil || k.chosen(o))
}

// Selector returns a selector that all workloads of the kind match.
func (k *Kind) Selector() labels.Selector {
	parsed, err := labels.Parse(k.selected)
	if err != nil {
		panic(err) // The selectors are constants of this package.
	}
	return parsed
}

// Object returns an empty object of the kind.
func (k *Kind) Object() *unstructured.Unstructured {
	o := &unstructured.Unstructured{}
	o.SetGroupVersionKind(k.Version.WithKind(k.API))
	return o
}

// New returns an empty object of the kind's Go type, or an unstructured object if the kind has no Go type.
func (k *Kind) New() client.Object {
	if k.typed == nil {
		return k.Object()
	}
	return k.typed(k.Object())
}

// List returns an empty list for objects of the kind. The list is unstructured, because a request for a typed list
// fails if one object cannot be decoded.
func (k *Kind) List() *unstructured.UnstructuredList {
	l := &unstructured.UnstructuredList{}
	l.SetGroupVersionKind(k.Version.WithKind(k.API + "List"))
	return l
}

// Complete fills in the defaults of a manifest that is submitted, so that its pods start as a gang. It rejects an
// invalid start timeout, which the operators would ignore.
func (k *Kind) Complete(o *unstructured.Unstructured, schedulerName string) error {
	const key = v1alpha1.StartTimeoutAnnotation
	for _, text := range []string{o.GetAnnotations()[key], stringAt(o, "spec", "jobTemplate", "metadata", "annotations", key)} {
		if err := CheckAnnotations(map[string]string{key: text}); err != nil {
			return err
		}
	}
	if k.External && o.GetAnnotations()[v1alpha1.AfterAnnotation] != "" { // The external operator ignores muster.sh/after.
		if k.suspendable != nil && !k.suspendable(o) {
			return fmt.Errorf("this %s cannot be suspended, so it cannot wait for other jobs: remove %s", k.API, v1alpha1.AfterAnnotation)
		}
		if err := k.setSuspended(o.Object, true); err != nil {
			return err
		}
	}
	if k.complete == nil {
		return nil
	}
	return k.complete(o, schedulerName)
}

// decode returns the fields of an object that has no Go type. It omits a spec or a status that cannot be decoded into
// T.
func decode[T any](o client.Object) *T {
	fields, fitting := new(T), map[string]any{}
	if stored, ok := o.(*unstructured.Unstructured); ok {
		for _, part := range []string{"spec", "status"} {
			// lenient.Check also rejects quantities that are expensive to parse.
			if lenient.Check(map[string]any{part: stored.Object[part]}, fields) == nil {
				fitting[part] = stored.Object[part]
			}
		}
	}
	_ = runtime.DefaultUnstructuredConverter.FromUnstructured(fitting, fields) // lenient.Check has accepted these fields.
	return fields
}

// defaultContainer returns the container that kubectl would choose.
func defaultContainer(p *corev1.Pod) string {
	if len(p.Spec.Containers) == 0 {
		return ""
	}
	return cmp.Or(p.Annotations["kubectl.kubernetes.io/default-container"], p.Spec.Containers[0].Name)
}

// nameSuffix returns the random part of a pod's generated name.
func nameSuffix(p *corev1.Pod) string { return p.Name[strings.LastIndexByte(p.Name, '-')+1:] }
