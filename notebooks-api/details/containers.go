package details

import (
	"cmp"
	"slices"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/pod/gpuclaim"
	"muster.sh/muster/internal/vm/vmspec"
)

// WorkloadContainer is a container that all pods of one role have.
type WorkloadContainer struct {
	Role     string            `json:"role,omitempty" example:"worker"`
	Name     string            `json:"name,omitempty" doc:"Omitted if the workload's operator chooses the name."`
	Init     bool              `json:"init,omitempty" doc:"True for an init container or a sidecar that is declared as one."`
	Image    string            `json:"image,omitempty"`
	Command  []string          `json:"command,omitempty" doc:"The command and its arguments. Omitted if the container runs the image's default."`
	Requests map[string]string `json:"requests,omitempty"`
	Limits   map[string]string `json:"limits,omitempty"`
}

// roleSpec is the pod spec of one role.
type roleSpec struct {
	role string
	spec corev1.PodSpec
}

// podSamples holds the spec of one pod of each role.
type podSamples []roleSpec

// maxSamples limits the number of roles, because tenants control the labels from which roles are read.
const maxSamples = 20

func (s *podSamples) add(role string, spec *corev1.PodSpec) {
	if len(*s) < maxSamples && !slices.ContainsFunc(*s, func(known roleSpec) bool { return known.role == role }) {
		*s = append(*s, roleSpec{role, *spec})
	}
}

// specsOf returns the pod spec of each role. The workload's own spec comes first, because the user wrote it.
// The pods are used for kinds whose operator builds them, and the image in the spec while such a kind has no pods.
func specsOf(w *workload, observed podSamples) []roleSpec {
	if w.stored == nil {
		return nil
	}
	switch o := w.Object.(type) {
	case *batchv1.CronJob:
		return []roleSpec{{spec: o.Spec.JobTemplate.Spec.Template.Spec}}
	case *v1alpha1.Microservice:
		c := corev1.Container{Image: o.Spec.Image, Command: o.Spec.Command, Args: o.Spec.Args, Resources: o.Spec.Resources}
		for _, port := range o.Spec.Ports {
			c.Ports = append(c.Ports, corev1.ContainerPort{Name: port.Name, ContainerPort: port.Port})
		}
		return only(&c)
	case *v1alpha1.LightVM: // The pod's containers are Muster's own.
		return only(&corev1.Container{Image: cmp.Or(o.Status.Image, o.Spec.Image), Resources: vmspec.CurrentResources(o)})
	}
	var declared []roleSpec
	for sets, i := w.PodSets(), 0; i < len(sets); i++ {
		declared = append(declared, roleSpec{sets[i].Role, sets[i].Template.Spec})
	}
	switch {
	case len(declared) > 0:
		return declared
	case len(observed) > 0:
		return observed
	}
	return imageInSpec(w)
}

func only(c *corev1.Container) []roleSpec {
	return []roleSpec{{spec: corev1.PodSpec{Containers: []corev1.Container{*c}}}}
}

// imageInSpec returns the image of a notebook, or the image and the program of a Spark application or schedule.
func imageInSpec(w *workload) []roleSpec {
	spec, _ := w.stored.Object["spec"].(map[string]any)
	if w.Kind == jobview.SparkSchedule {
		spec, _ = spec["template"].(map[string]any)
	}
	var c corev1.Container
	if c.Image, _ = spec["image"].(string); c.Image == "" {
		return nil
	}
	if program, _ := spec["mainApplicationFile"].(string); program != "" {
		c.Command = []string{program}
		c.Args, _, _ = unstructured.NestedStringSlice(spec, "arguments")
	}
	return only(&c)
}

func containersOf(w *workload, observed podSamples) []WorkloadContainer {
	all, specs := []WorkloadContainer{}, specsOf(w, observed)
	for i := range specs {
		spec := &specs[i].spec
		containers := slices.Concat(spec.Containers, spec.InitContainers)
		for n := range containers {
			c := &containers[n]
			all = append(all, WorkloadContainer{
				Role: specs[i].role, Name: c.Name, Init: n >= len(spec.Containers), Image: c.Image, Command: slices.Concat(c.Command, c.Args),
				Requests: amounts(containerRequests(spec, c)), Limits: amounts(c.Resources.Limits),
			})
		}
	}
	return all
}

// containerRequests returns the requests of a container, including the memory of its GPU shares.
func containerRequests(spec *corev1.PodSpec, c *corev1.Container) corev1.ResourceList {
	requests, shares := c.Resources.Requests.DeepCopy(), gpuclaim.OfPod(spec)
	for _, claim := range c.Resources.Claims {
		if share, ok := shares[claim.Name]; ok {
			requests = share.AddTo(requests)
		}
	}
	return requests
}
