// Package servicespec creates and changes Microservices from a few options, for both the CLI and the HTTP API. It also
// reads their stored versions.
package servicespec

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/utils/ptr"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/input/quantity"
	"muster.sh/muster/internal/input/timespan"
	"muster.sh/muster/internal/pod/logsource"
	"muster.sh/muster/internal/pod/podtext"
)

// Options describe a new Microservice, or a change to an existing one. An empty field keeps the current value.
type Options struct {
	Image   string   `json:"image,omitempty" maxLength:"1024" doc:"The container image. A new service needs one."`
	Command []string `json:"command,omitempty" maxItems:"1000" doc:"The command and its arguments. Defaults to the image's command."`
	Queue   string   `json:"queue,omitempty" maxLength:"63" doc:"The queue that the pods are charged to. Defaults to the namespace's queue."`
	CPU     string   `json:"cpu,omitempty" maxLength:"64" doc:"The CPU request of each pod, such as 2 or 500m."`
	Memory  string   `json:"memory,omitempty" maxLength:"64" doc:"The memory request and limit of each pod, such as 512Mi."`

	Replicas *int32 `json:"replicas,omitempty" minimum:"0" doc:"The number of pods, or their minimum number with autoscaling. 0 stops all pods, also with autoscaling."`
	Max      int32  `json:"maxReplicas,omitempty" minimum:"1" doc:"Turns autoscaling on, up to this number of pods."`

	Ports        []string `json:"ports,omitempty" maxItems:"100" doc:"All ports, such as 8080 for HTTP, 9000/grpc or 7000/udp."`
	Hosts        []string `json:"hosts,omitempty" maxItems:"100" doc:"All external host names, such as shop.example.com."`
	Paths        []string `json:"paths,omitempty" maxItems:"100" doc:"All path prefixes that are routed to the service at its hosts, such as /api. / selects all paths."`
	LoadBalancer bool     `json:"loadBalancer,omitempty" doc:"Exposes the TCP and UDP ports through a load balancer."`
	Probe        string   `json:"probe,omitempty" maxLength:"1024" doc:"The path of the readiness probe, such as /healthz."`

	Env         []string          `json:"env,omitempty" maxItems:"1000" doc:"Variables to set as NAME=VALUE, or to remove as NAME-."`
	EnvSecret   []string          `json:"envSecrets,omitempty" maxItems:"1000" doc:"Variables from existing Secrets, as NAME=SECRET/KEY."`
	Secrets     map[string]string `json:"secrets,omitempty" maxProperties:"50" doc:"Secret values by variable name. Each new value is stored in a new Secret, and is never returned."`
	Files       map[string]string `json:"files,omitempty" maxProperties:"100" doc:"The content of text files, by path in the container."`
	FileSecrets []string          `json:"fileSecrets,omitempty" maxItems:"100" doc:"Files from existing Secrets, as PATH=SECRET/KEY."`
	LogFiles    []string          `json:"logFiles,omitempty" maxItems:"16" doc:"Log files to add as PATH or NAME=PATH, or to remove as NAME-."`

	Volumes        []string `json:"volumes,omitempty" maxItems:"100" doc:"Volumes to add as pvc/NAME:PATH, secret/NAME:PATH or configmap/NAME:PATH, optionally with :ro, or as PATH for an empty directory. PATH- removes a volume."`
	Sidecars       []string `json:"sidecars,omitempty" maxItems:"16" doc:"Sidecars to set as NAME=IMAGE, optionally followed by a command with spaces between its arguments, or to remove as NAME-."`
	PodAnnotations []string `json:"podAnnotations,omitempty" maxItems:"100" doc:"Annotations of the pods to set as KEY=VALUE, or to remove as KEY-."`
	GracePeriod    string   `json:"gracePeriod,omitempty" maxLength:"64" doc:"How long a terminating pod may run before it is killed, such as 2m. Defaults to 30s."`

	Steps         []int32 `json:"steps,omitempty" maxItems:"100" doc:"The percentages of requests that a canary gets, such as 5, 25 and 100."`
	Interval      string  `json:"interval,omitempty" maxLength:"64" doc:"The duration of each canary step. Defaults to 1m."`
	Check         string  `json:"check,omitempty" maxLength:"253" doc:"The query that checks each canary step, such as traefik or envoy. The value none removes the check."`
	OnMissingData string  `json:"onMissingData,omitempty" maxLength:"16" doc:"The action at the end of a step if the check has no data: pause or continue."`

	Unset []string `json:"unset,omitempty" maxItems:"16" enum:"command,queue,cpu,memory,maxReplicas,ports,hosts,rollout" doc:"Settings to remove before the other fields apply."`
}

// Warnings returns a note for each option that is not taken as written, such as the size 4g.
func (o *Options) Warnings() (notes []string) {
	if _, note, _ := quantity.ParseSize(o.Memory); note != "" {
		notes = append(notes, "memory: "+note)
	}
	if !slices.IsSorted(o.Steps) {
		sorted := Steps(&v1alpha1.MicroserviceRollout{Steps: o.Steps}, true)
		notes = append(notes, fmt.Sprintf("steps: a canary's share only grows, so the steps are %s",
			strings.ReplaceAll(strings.Trim(fmt.Sprint(sorted), "[]"), " ", ",")))
	}
	return notes
}

// Set writes the options to a spec. Set validates secret variables but does not store them; a [Client] stores them in
// Secrets.
func (o *Options) Set(spec *v1alpha1.MicroserviceSpec) error {
	o.unset(spec)
	spec.Image, spec.Queue = cmp.Or(o.Image, spec.Image), cmp.Or(o.Queue, spec.Queue)
	if spec.Image == "" {
		return errors.New("a new service needs an image, such as --image registry.example.com/shop:1")
	}
	if len(o.Command) > 0 {
		spec.Command, spec.Args = o.Command[:1], o.Command[1:]
	}
	if len(o.Hosts) > 0 {
		spec.Hosts = nil
		for _, host := range o.Hosts {
			spec.Hosts = append(spec.Hosts, v1alpha1.MicroserviceHost(strings.ToLower(strings.TrimSpace(host))))
		}
	}
	if len(o.Paths) > 0 {
		spec.Paths = nil
		for _, path := range o.Paths {
			if path != "" && !strings.HasPrefix(path, "/") {
				return fmt.Errorf("path %.80q: write a prefix that starts with a slash, such as /api", path)
			}
			if path = cmp.Or(strings.TrimSuffix(path, "/"), "/"); path != "/" || len(o.Paths) > 1 {
				spec.Paths = append(spec.Paths, v1alpha1.MicroservicePath(path))
			}
		}
	}
	if o.LoadBalancer && spec.LoadBalancer == nil {
		spec.LoadBalancer = &v1alpha1.MicroserviceLoadBalancer{}
	}
	o.setReplicas(spec)
	for _, set := range []func(*v1alpha1.MicroserviceSpec) error{
		o.setRollout, o.setCheck, o.setPorts, o.setResources, o.setEnv, o.setFiles, o.setLogFiles, o.setProbe,
		o.setVolumes, o.setSidecars, o.setPodAnnotations, o.setGracePeriod,
	} {
		if err := set(spec); err != nil {
			return err
		}
	}
	return Validate(&spec.MicroserviceVersion)
}

func (o *Options) unset(spec *v1alpha1.MicroserviceSpec) {
	for _, setting := range o.Unset {
		switch setting {
		case "command":
			spec.Command, spec.Args = nil, nil
		case "queue":
			spec.Queue = ""
		case "cpu", "memory":
			delete(spec.Resources.Requests, corev1.ResourceName(setting))
			delete(spec.Resources.Limits, corev1.ResourceName(setting))
		case "maxReplicas":
			spec.Autoscaling = nil
		case "ports":
			spec.Ports = nil
		case "hosts":
			spec.Hosts, spec.Paths = nil, nil
		case "rollout":
			spec.Rollout = nil
		}
	}
}

func (o *Options) setReplicas(spec *v1alpha1.MicroserviceSpec) {
	if o.Max > 0 {
		spec.Autoscaling = cmp.Or(spec.Autoscaling, &v1alpha1.MicroserviceAutoscaling{})
		spec.Autoscaling.Max = o.Max
	}
	if o.Replicas == nil {
		return
	}
	replicas := *o.Replicas
	// The autoscaler owns spec.replicas, except that the value 0 pauses the autoscaler.
	if spec.Autoscaling == nil || replicas == 0 || ptr.Deref(spec.Replicas, 1) == 0 {
		spec.Replicas = &replicas
	}
	if spec.Autoscaling != nil && replicas > 0 {
		spec.Autoscaling.Min, spec.Autoscaling.Max = replicas, cmp.Or(o.Max, max(spec.Autoscaling.Max, replicas))
	}
}

func (o *Options) setRollout(spec *v1alpha1.MicroserviceSpec) error {
	if len(o.Steps) == 0 && o.Interval == "" && (o.Check == "" || o.Check == noCheck) {
		return nil
	}
	if spec.Rollout == nil {
		spec.Rollout = &v1alpha1.MicroserviceRollout{}
	}
	if len(o.Steps) > 0 {
		spec.Rollout.Steps = o.Steps
	}
	if o.Interval != "" {
		interval, err := timespan.Parse(o.Interval)
		if err != nil {
			return fmt.Errorf("interval: %w", err)
		}
		spec.Rollout.Interval = &metav1.Duration{Duration: interval}
	}
	return nil
}

// noCheck is the value of Options.Check that removes the check.
const noCheck = "none"

func (o *Options) setCheck(spec *v1alpha1.MicroserviceSpec) error {
	rollout := cmp.Or(spec.Rollout, &v1alpha1.MicroserviceRollout{})
	switch {
	case o.Check == noCheck:
		rollout.Check = nil
	case o.Check != "":
		old := cmp.Or(rollout.Check, &v1alpha1.MicroserviceCheck{})
		rollout.Check = &v1alpha1.MicroserviceCheck{Name: o.Check, OnMissingData: old.OnMissingData}
	}
	switch {
	case o.OnMissingData == "":
	case rollout.Check == nil:
		return errors.New("on-missing-data: the service has no check; name one, such as --check traefik")
	case strings.EqualFold(o.OnMissingData, string(v1alpha1.MissingDataPause)):
		rollout.Check.OnMissingData = v1alpha1.MissingDataPause
	case strings.EqualFold(o.OnMissingData, string(v1alpha1.MissingDataContinue)):
		rollout.Check.OnMissingData = v1alpha1.MissingDataContinue
	default:
		return fmt.Errorf("on-missing-data %.40q: use pause or continue", o.OnMissingData)
	}
	return nil
}

func (o *Options) setPorts(spec *v1alpha1.MicroserviceSpec) error {
	if len(o.Ports) == 0 {
		return nil
	}
	old := spec.Ports
	spec.Ports = nil
	for _, text := range o.Ports {
		number, protocol, _ := strings.Cut(strings.TrimSpace(text), "/")
		p := v1alpha1.MicroservicePort{Protocol: v1alpha1.MicroserviceProtocol(strings.ToUpper(protocol))}
		n, err := strconv.ParseUint(number, 10, 16)
		protocols := []v1alpha1.MicroserviceProtocol{
			"", v1alpha1.MicroserviceHTTP, v1alpha1.MicroserviceGRPC, v1alpha1.MicroserviceTCP, v1alpha1.MicroserviceUDP,
		}
		if err != nil || n == 0 || !slices.Contains(protocols, p.Protocol) {
			return fmt.Errorf("port %.40q: use a number such as 8080, or for other protocols than HTTP, 7000/udp, 7000/tcp or 9000/grpc", text)
		}
		p.Port = int32(n)
		if at := slices.IndexFunc(old, func(existing v1alpha1.MicroservicePort) bool {
			return existing.Port == p.Port && (protocol == "" || existing.Protocol == p.Protocol)
		}); at >= 0 {
			p = old[at] // Keep the existing port's name.
		}
		spec.Ports = append(spec.Ports, p)
	}
	return nil
}

func (o *Options) setResources(spec *v1alpha1.MicroserviceSpec) error {
	if o.CPU != "" {
		cpu, err := quantity.Positive(o.CPU)
		if err != nil {
			return fmt.Errorf("cpu: %w", err)
		}
		put(&spec.Resources.Requests, corev1.ResourceCPU, cpu)
	}
	if o.Memory != "" {
		memory, _, err := quantity.ParseSize(o.Memory)
		if err != nil {
			return fmt.Errorf("memory: %w", err)
		}
		put(&spec.Resources.Requests, corev1.ResourceMemory, memory)
		put(&spec.Resources.Limits, corev1.ResourceMemory, memory)
	}
	return nil
}

func put(list *corev1.ResourceList, name corev1.ResourceName, q resource.Quantity) {
	if *list == nil {
		*list = corev1.ResourceList{}
	}
	(*list)[name] = q
}

func (o *Options) setEnv(spec *v1alpha1.MicroserviceSpec) error {
	for _, text := range o.Env {
		name, value, sets := strings.Cut(text, "=")
		if removed, removes := strings.CutSuffix(name, "-"); !sets && removes {
			spec.Env = slices.DeleteFunc(spec.Env, func(e corev1.EnvVar) bool { return e.Name == removed })
			continue
		}
		if !sets || len(validation.IsEnvVarName(name)) > 0 {
			return fmt.Errorf("env %.40q: write NAME=VALUE, or NAME- to remove it", name)
		}
		setVariable(spec, corev1.EnvVar{Name: name, Value: podtext.Literal(value)})
	}
	for _, text := range o.EnvSecret {
		name, from, _ := strings.Cut(text, "=")
		secret, key, keyed := strings.Cut(from, "/")
		if len(validation.IsEnvVarName(name)) > 0 || !keyed || secret == "" || key == "" {
			return fmt.Errorf("env-secret %.40q: write NAME=SECRET/KEY, such as PASSWORD=db/password", text)
		}
		setVariable(spec, corev1.EnvVar{Name: name, ValueFrom: &corev1.EnvVarSource{SecretKeyRef: &corev1.SecretKeySelector{
			LocalObjectReference: corev1.LocalObjectReference{Name: secret}, Key: key,
		}}})
	}
	for _, name := range slices.Sorted(maps.Keys(o.Secrets)) {
		if len(validation.IsEnvVarName(name)) > 0 {
			return fmt.Errorf("secret %.40q: use the name of a variable, such as PASSWORD", name)
		}
		if strings.ContainsRune(o.Secrets[name], 0) {
			return fmt.Errorf("secret %.40q: the value of a variable cannot contain a NUL byte", name)
		}
	}
	return nil
}

// setVariable adds a variable, or replaces it in place.
func setVariable(spec *v1alpha1.MicroserviceSpec, to corev1.EnvVar) {
	if at := slices.IndexFunc(spec.Env, func(e corev1.EnvVar) bool { return e.Name == to.Name }); at >= 0 {
		spec.Env[at] = to
		return
	}
	spec.Env = append(spec.Env, to)
}

func (o *Options) setFiles(spec *v1alpha1.MicroserviceSpec) error {
	for _, path := range slices.Sorted(maps.Keys(o.Files)) {
		content := o.Files[path]
		setFile(spec, v1alpha1.MicroserviceFile{Path: path, Content: &content})
	}
	for _, text := range o.FileSecrets {
		path, from, _ := strings.Cut(text, "=")
		secret, key, keyed := strings.Cut(from, "/")
		if !strings.HasPrefix(path, "/") || !keyed || secret == "" || key == "" {
			return fmt.Errorf("file-secret %.80q: write PATH=SECRET/KEY, such as /etc/tls/tls.key=shop-tls/tls.key", text)
		}
		setFile(spec, v1alpha1.MicroserviceFile{Path: path, Secret: &v1alpha1.MicroserviceKey{Name: secret, Key: key}})
	}
	return nil
}

func setFile(spec *v1alpha1.MicroserviceSpec, to v1alpha1.MicroserviceFile) {
	if at := slices.IndexFunc(spec.Files, func(f v1alpha1.MicroserviceFile) bool { return f.Path == to.Path }); at >= 0 {
		spec.Files[at] = to
		return
	}
	spec.Files = append(spec.Files, to)
}

func (o *Options) setLogFiles(spec *v1alpha1.MicroserviceSpec) (err error) {
	spec.LogFiles, err = logsource.Apply(spec.LogFiles, o.LogFiles)
	return err
}

func (o *Options) setProbe(spec *v1alpha1.MicroserviceSpec) error {
	if o.Probe == "" {
		return nil
	}
	at := slices.IndexFunc(spec.Ports, func(p v1alpha1.MicroservicePort) bool {
		return cmp.Or(p.Protocol, v1alpha1.MicroserviceHTTP) == v1alpha1.MicroserviceHTTP
	})
	if at < 0 || !strings.HasPrefix(o.Probe, "/") {
		return fmt.Errorf("probe %.40q: write a path such as /healthz, and name an HTTP port with --port", o.Probe)
	}
	spec.ReadinessProbe = &corev1.Probe{
		ProbeHandler:  corev1.ProbeHandler{HTTPGet: &corev1.HTTPGetAction{Path: o.Probe, Port: intstr.FromInt32(spec.Ports[at].Port)}},
		PeriodSeconds: 5,
	}
	return nil
}
