package workloads

import (
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/servicespec"
)

// ServiceSettings holds the current values of a service's common options, in the format of a request that changes them.
type ServiceSettings struct {
	Command     []string          `json:"command,omitempty"`
	ImageArgs   []string          `json:"imageArgs,omitempty" doc:"The arguments for the image's own command. Setting a command replaces them."`
	Queue       string            `json:"queue,omitempty"`
	CPU         string            `json:"cpu,omitempty"`
	Memory      string            `json:"memory,omitempty"`
	Replicas    int32             `json:"replicas" doc:"The number of pods, or their minimum number with autoscaling."`
	MaxReplicas int32             `json:"maxReplicas,omitempty"`
	Ports       []string          `json:"ports,omitempty"`
	Hosts       []string          `json:"hosts,omitempty"`
	Variables   []ServiceVariable `json:"variables,omitempty"`

	Steps         []int32 `json:"steps,omitempty" doc:"Absent if the service has no canary rollouts."`
	Interval      string  `json:"interval,omitempty"`
	Check         string  `json:"check,omitempty"`
	CheckQuery    string  `json:"checkQuery,omitempty" doc:"The custom query that checks each canary step. Setting a check replaces it."`
	OnMissingData string  `json:"onMissingData,omitempty"`
}

// ServiceVariable is an environment variable of a service.
type ServiceVariable struct {
	Name   string `json:"name"`
	Value  string `json:"value,omitempty"`
	Source string `json:"source,omitempty" enum:"Secret,Other" doc:"Where the value comes from, if the spec does not contain it."`
}

func settingsOf(spec *v1alpha1.MicroserviceSpec) *ServiceSettings {
	requests := spec.Resources.Requests
	s := &ServiceSettings{
		ImageArgs: spec.Args, Queue: spec.Queue, Replicas: ptr.Deref(spec.Replicas, 1),
		CPU: amountOf(requests, corev1.ResourceCPU), Memory: amountOf(requests, corev1.ResourceMemory),
	}
	if len(spec.Command) > 0 {
		s.Command, s.ImageArgs = slices.Concat(spec.Command, spec.Args), nil
	}
	if a := spec.Autoscaling; a != nil {
		s.MaxReplicas = a.Max
		if s.Replicas > 0 {
			s.Replicas = max(a.Min, 1)
		}
	}
	for _, p := range spec.Ports {
		s.Ports = append(s.Ports, portText(p))
	}
	for _, host := range spec.Hosts {
		s.Hosts = append(s.Hosts, string(host))
	}
	for _, v := range spec.Env {
		s.Variables = append(s.Variables, variableOf(v))
	}
	if r := spec.Rollout; r != nil {
		s.Steps = servicespec.Steps(r, true)
		if r.Interval != nil {
			s.Interval = r.Interval.Duration.String()
		}
		if c := r.Check; c != nil {
			s.Check, s.CheckQuery, s.OnMissingData = c.Name, c.Query, strings.ToLower(string(c.OnMissingData))
		}
	}
	return s
}

func portText(p v1alpha1.MicroservicePort) string {
	number := strconv.Itoa(int(p.Port))
	if p.Protocol == "" || p.Protocol == v1alpha1.MicroserviceHTTP {
		return number
	}
	return number + "/" + strings.ToLower(string(p.Protocol))
}

func variableOf(v corev1.EnvVar) ServiceVariable {
	switch {
	case v.ValueFrom == nil:
		return ServiceVariable{Name: v.Name, Value: strings.ReplaceAll(v.Value, "$$", "$")} // Reverses podtext.Literal.
	case v.ValueFrom.SecretKeyRef != nil:
		return ServiceVariable{Name: v.Name, Source: "Secret"}
	}
	return ServiceVariable{Name: v.Name, Source: "Other"}
}

// amountOf returns the amount of a resource, or "" if the list has none.
func amountOf(list corev1.ResourceList, name corev1.ResourceName) string {
	if amount, found := list[name]; found {
		return amount.String()
	}
	return ""
}
