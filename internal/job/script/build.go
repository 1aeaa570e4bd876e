package script

import (
	"slices"
	"strings"

	kubeflow "github.com/kubeflow/training-operator/pkg/apis/kubeflow.org/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/input/timespan"
	"muster.sh/muster/internal/job/bookkeeping"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/job/manifest"
	"muster.sh/muster/internal/job/request"
)

// Built is the result of Build.
type Built struct {
	Manifest map[string]any `json:"manifest" doc:"A Job or a TFJob, for POST /v1/jobs."`
	Warnings []string       `json:"warnings,omitempty"`
}

// Build returns the job's manifest. musterImage is an image with the binary that runs the command. An error is a *fault.Error.
func (s *Script) Build(musterImage string) (*Built, error) {
	if err := s.Check(); err != nil {
		return nil, err
	}
	template, warnings, err := s.template(musterImage)
	if err != nil {
		return nil, err
	}
	kind, job := s.wrap(template)
	fields, err := runtime.DefaultUnstructuredConverter.ToUnstructured(job)
	if err != nil {
		return nil, err
	}
	o := manifest.StripServerFields(&unstructured.Unstructured{Object: fields})
	o.SetGroupVersionKind(kind.Version.WithKind(kind.API))
	if s.indexes() > 0 {
		err = request.MakeArray(o, s.indexes(), false)
	}
	isDurable := func(v corev1.Volume) bool { return v.PersistentVolumeClaim != nil && !v.PersistentVolumeClaim.ReadOnly }
	if !slices.ContainsFunc(template.Spec.Volumes, isDurable) {
		warnings = append(warnings, "the job has no writable volume, so the files that it writes disappear with its pods; "+
			"to keep them, write to a volume such as pvc/results:/results")
	}
	return &Built{o.Object, warnings}, err
}

// wrap returns the job that runs a pod template.
func (s *Script) wrap(template *corev1.PodTemplateSpec) (*jobview.Kind, any) {
	meta, size := metav1.ObjectMeta{Name: s.Name}, new(int32(s.size()))
	if s.Name == "" {
		meta.GenerateName = "script-"
	}
	if s.Queue != "" {
		meta.Labels = map[string]string{v1alpha1.QueueLabel: s.Queue}
	}
	if s.Interactive { // The shell cannot continue in a new pod.
		meta.Annotations = map[string]string{v1alpha1.InfrastructureRetriesAnnotation: "0"}
		metav1.SetMetaDataLabel(&template.ObjectMeta, bookkeeping.InteractiveLabel, "true")
	}
	gang := &template.ObjectMeta // the object that declares the gang
	if s.Framework == TensorFlow {
		gang = &meta
	}
	for key, value := range map[string]string{
		v1alpha1.FlavorsAnnotation: strings.Join(s.Flavors, ","), v1alpha1.RequiredTopologyAnnotation: s.Topology,
		v1alpha1.RuntimeAnnotation: timespan.Normalize(s.Runtime),
	} {
		if value != "" {
			metav1.SetMetaDataAnnotation(gang, key, value)
		}
	}
	if s.Framework == TensorFlow {
		workers := &kubeflow.ReplicaSpec{Replicas: size, RestartPolicy: kubeflow.RestartPolicyNever, Template: *template}
		return jobview.TensorFlow, &kubeflow.TFJob{ObjectMeta: meta, Spec: kubeflow.TFJobSpec{
			TFReplicaSpecs: map[kubeflow.ReplicaType]*kubeflow.ReplicaSpec{kubeflow.TFJobReplicaTypeWorker: workers},
		}}
	}
	template.Spec.RestartPolicy = corev1.RestartPolicyNever
	spec := batchv1.JobSpec{Template: *template, BackoffLimit: new(int32(0))}
	switch {
	case s.indexes() == 0:
		spec.Completions, spec.Parallelism, spec.CompletionMode = size, size, new(batchv1.IndexedCompletion)
	case s.Parallelism > 0:
		spec.Parallelism = new(int32(min(s.Parallelism, s.indexes())))
	}
	if !s.isCoordinated() {
		spec.BackoffLimit = new(int32(s.Retries))
	}
	return jobview.BatchJob, &batchv1.Job{ObjectMeta: meta, Spec: spec}
}

// isCoordinated reports whether the workers restart the command themselves. A controller would replace only the pod that has failed.
func (s *Script) isCoordinated() bool {
	return s.size() > 1 || s.Framework == TensorFlow && s.Retries > 0
}
