// Package notebookspec creates and changes Notebooks from a few options, for both the CLI and the HTTP API.
package notebookspec

import (
	"cmp"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/input/quantity"
	"muster.sh/muster/internal/input/timespan"
	"muster.sh/muster/internal/pod/gpuclaim"

	vector "muster.sh/muster/internal/resource"
)

// Options holds the options for a Notebook. Unset options default to the profile's settings.
type Options struct {
	Profile     string `json:"profile,omitempty" doc:"The name of a profile with default settings that an administrator has prepared."`
	Server      string `json:"server,omitempty" enum:"jupyterlab,code-server,rstudio" doc:"The kind of server."`
	Image       string `json:"image,omitempty" doc:"A container image that includes the server."`
	CPU         string `json:"cpu,omitempty" example:"2" doc:"The CPU request of the notebook."`
	Memory      string `json:"memory,omitempty" example:"8Gi" doc:"The memory request and limit of the notebook."`
	GPUs        int64  `json:"gpus,omitempty" minimum:"0" doc:"The number of GPUs for the notebook."`
	GPUMemory   string `json:"gpuMemory,omitempty" example:"10Gi" doc:"The memory that the notebook may use on each GPU. Other pods can share these GPUs."`
	Queue       string `json:"queue,omitempty" doc:"The queue that the notebook is charged to."`
	HomeSize    string `json:"homeSize,omitempty" example:"10Gi" doc:"The size of the home volume. Applies only when the volume is created."`
	IdleTimeout string `json:"idleTimeout,omitempty" example:"2h" doc:"How long the notebook may be idle before it is stopped. 0s disables the timeout."`
	Spark       bool   `json:"spark,omitempty" doc:"Whether Spark sessions in the notebook start executors in the cluster."`
	Executors   int32  `json:"executors,omitempty" minimum:"0" doc:"The number of executors for each Spark session. They are scheduled together as a gang."`

	ImagePullSecrets []string `json:"imagePullSecrets,omitempty" maxItems:"16" doc:"Names of Secrets for pulling the image."`

	Volumes          []NotebookVolume    `json:"volumes,omitempty" maxItems:"32" doc:"Volumes to mount in addition to the profile's volumes. Each has exactly one source."`
	EnvFrom          []NotebookEnvSource `json:"envFrom,omitempty" maxItems:"32" doc:"Secrets and ConfigMaps whose keys become environment variables."`
	SharedMemorySize string              `json:"sharedMemorySize,omitempty" example:"2Gi" doc:"The size of /dev/shm. Its files count against the memory limit."`
}

// gpus is the resource name for GPUs.
const gpus = vector.GPU

// Notebook returns the Notebook that the options describe, and the notes from [Options.Normalize].
func (w *Options) Notebook(namespace, name string) (nb *v1alpha1.Notebook, notes []string, err error) {
	nb = &v1alpha1.Notebook{
		TypeMeta:   metav1.TypeMeta{APIVersion: v1alpha1.GroupVersion.String(), Kind: "Notebook"},
		ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name},
	}
	notes, err = w.Set(&nb.Spec)
	return nb, notes, err
}

// Normalize validates the sizes and the duration, and rewrites them as Kubernetes does: 512Mi for 512m, and 24h for 1d.
// It returns a note for each size that it changed.
func (w *Options) Normalize() (notes []string, err error) {
	for _, field := range []struct {
		name string
		text *string
	}{{"memory", &w.Memory}, {"homeSize", &w.HomeSize}, {"sharedMemorySize", &w.SharedMemorySize}} {
		if *field.text == "" {
			continue
		}
		size, note, err := quantity.ParseSize(*field.text)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", field.name, err)
		}
		if note != "" {
			*field.text, notes = size.String(), append(notes, field.name+": "+note)
		}
	}
	if w.GPUMemory != "" {
		share, note, err := gpuclaim.Parse(w.GPUMemory, w.GPUs)
		if err != nil {
			return nil, fmt.Errorf("gpuMemory: %w", err)
		}
		if w.GPUMemory = share.Memory().String(); note != "" {
			notes = append(notes, "gpuMemory: "+note)
		}
	}
	w.IdleTimeout = timespan.Normalize(w.IdleTimeout)
	return notes, nil
}

// Set writes the given options into a spec, and keeps the other fields. It returns the notes from [Options.Normalize].
func (w *Options) Set(spec *v1alpha1.NotebookSpec) (notes []string, err error) {
	if notes, err = w.Normalize(); err != nil {
		return nil, err
	}
	spec.Profile, spec.Image, spec.Queue = cmp.Or(w.Profile, spec.Profile), cmp.Or(w.Image, spec.Image), cmp.Or(w.Queue, spec.Queue)
	spec.Server, spec.Home.Size = cmp.Or(v1alpha1.NotebookServer(w.Server), spec.Server), cmp.Or(w.HomeSize, spec.Home.Size)
	for _, amount := range []struct {
		name    corev1.ResourceName
		text    string
		limited bool
	}{{corev1.ResourceCPU, w.CPU, false}, {corev1.ResourceMemory, w.Memory, true}} {
		if amount.text == "" {
			continue
		}
		q, err := quantity.Positive(amount.text)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", amount.name, err)
		}
		put(&spec.Resources.Requests, amount.name, q)
		if amount.limited {
			put(&spec.Resources.Limits, amount.name, q)
		}
	}
	if w.ImagePullSecrets != nil { // An empty list removes the Secrets.
		spec.ImagePullSecrets = nil
		for _, name := range w.ImagePullSecrets {
			spec.ImagePullSecrets = append(spec.ImagePullSecrets, corev1.LocalObjectReference{Name: name})
		}
	}
	spec.GPUMemory = cmp.Or(w.GPUMemory, spec.GPUMemory)
	spec.SharedMemorySize = cmp.Or(w.SharedMemorySize, spec.SharedMemorySize)
	if err := w.setSources(spec); err != nil {
		return nil, err
	}
	if w.GPUs > 0 {
		put(&spec.Resources.Limits, gpus, *resource.NewQuantity(w.GPUs, resource.DecimalSI))
	}
	if w.IdleTimeout != "" {
		idle, err := timespan.ParseOrZero(w.IdleTimeout)
		if err != nil {
			return nil, fmt.Errorf("idleTimeout: %w, or 0 for no timeout", err)
		}
		spec.IdleTimeout = &metav1.Duration{Duration: idle}
	}
	if w.Spark || w.Executors > 0 {
		if spec.Spark == nil {
			spec.Spark = &v1alpha1.NotebookSpark{}
		}
		spec.Spark.Executors = cmp.Or(w.Executors, spec.Spark.Executors)
	}
	return notes, nil
}

func put(list *corev1.ResourceList, name corev1.ResourceName, q resource.Quantity) {
	if *list == nil {
		*list = corev1.ResourceList{}
	}
	(*list)[name] = q
}
