package kernels

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/strategicpatch"
	"k8s.io/utils/ptr"

	agent "muster.sh/muster/agents/kernel"
	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/input/quantity"
	"muster.sh/muster/internal/input/timespan"
	"muster.sh/muster/notebooks-api/auth"
	"muster.sh/muster/notebooks-api/problem"

	vector "muster.sh/muster/internal/resource"
)

// Users configure a kernel with environment variables of their notebook server. Jupyter forwards the variables that
// begin with KERNEL_. The user's identity comes from the token, never from KERNEL_USERNAME.
const (
	namespaceVariable = "KERNEL_NAMESPACE"
	queueVariable     = "KERNEL_QUEUE"
	imageVariable     = "KERNEL_IMAGE"
	cpusVariable      = "KERNEL_CPUS"
	memoryVariable    = "KERNEL_MEMORY"
	gpusVariable      = "KERNEL_GPUS"
	// maxWaitVariable makes the kernel wait in its queue instead of failing when there is no capacity.
	maxWaitVariable = "KERNEL_MAX_WAIT"
	userVariable    = "KERNEL_USERNAME"
	// timeoutVariable is how long the client waits for a response, in seconds.
	timeoutVariable = "KERNEL_LAUNCH_TIMEOUT"
	// workingDirVariable is the notebook's directory on the machine of its server.
	workingDirVariable = "KERNEL_WORKING_DIR"
)

const (
	// container is the name of the kernel's container. tools is the name of the agent's binary, init container and
	// volume.
	container = "kernel"
	tools     = "muster-notebook"
	toolsDir  = "/opt/muster"
	gpu       = corev1.ResourceName(vector.GPU)
	// finishedTTLSeconds is how long a kernel's Job, and therefore its log, is kept after the kernel ends.
	finishedTTLSeconds = 60 * 60
	// backoffLimit is how often a kernel's pod is replaced after it runs out of memory or is otherwise killed.
	backoffLimit = 3
)

// missingFileHint is shown after a FileNotFoundError.
const missingFileHint = "This kernel runs in the cluster and cannot read the files on your computer. " +
	"PUT them to /v1/artifacts/ on Muster's server and read them from the returned URL, or use a volume or a bucket."

// kernelRequest describes a kernel to start.
type kernelRequest struct {
	name      string
	spec      *Spec
	variables map[string]string
	// notebook is the kernel's notebook, if it is started through a session.
	notebook *notebook
}

// manifest returns the manifest of the Job that runs a kernel for the caller.
func (a *API) manifest(o *kernelRequest, caller *auth.Caller) ([]byte, error) {
	template, err := a.template(o, caller)
	if err != nil {
		return nil, err
	}
	job := &batchv1.Job{
		TypeMeta: metav1.TypeMeta{APIVersion: batchv1.SchemeGroupVersion.String(), Kind: "Job"},
		ObjectMeta: metav1.ObjectMeta{
			Namespace: o.variables[namespaceVariable], GenerateName: "kernel-",
			Labels: map[string]string{v1alpha1.KernelLabel: o.name}, Annotations: map[string]string{},
		},
		Spec: batchv1.JobSpec{
			Template: *template, BackoffLimit: ptr.To[int32](backoffLimit), TTLSecondsAfterFinished: ptr.To[int32](finishedTTLSeconds),
			PodFailurePolicy: &batchv1.PodFailurePolicy{Rules: []batchv1.PodFailurePolicyRule{
				{Action: batchv1.PodFailurePolicyActionIgnore,
					OnPodConditions: []batchv1.PodFailurePolicyOnPodConditionsPattern{{Type: corev1.DisruptionTarget, Status: corev1.ConditionTrue}}},
				// The agent exits with code 1 after a permanent error, so the Job must fail without a retry.
				{Action: batchv1.PodFailurePolicyActionFailJob,
					OnExitCodes: &batchv1.PodFailurePolicyOnExitCodesRequirement{ContainerName: new(container),
						Operator: batchv1.PodFailurePolicyOnExitCodesOpIn, Values: []int32{1}}},
			}},
		},
	}
	if wait := o.variables[maxWaitVariable]; wait != "" {
		if _, err := timespan.Parse(wait); err != nil {
			return nil, invalidVariable(maxWaitVariable, err.Error())
		}
		job.Annotations[v1alpha1.MaxWaitAnnotation] = timespan.Normalize(wait)
	}
	if o.notebook != nil {
		text, err := json.Marshal(o.notebook)
		if err != nil {
			return nil, err
		}
		job.Labels[v1alpha1.KernelSessionLabel], job.Annotations[v1alpha1.KernelNotebookAnnotation] = o.notebook.ID, string(text)
	}
	return json.Marshal(job)
}

func invalidVariable(variable, reason string) error {
	return problem.New(http.StatusBadRequest, variable+": "+reason, "Correct the variable in the environment of your notebook server, and "+
		"restart that server.")
}

// template returns a kernel's pod template: the administrator's template, merged with the settings that every kernel
// needs.
func (a *API) template(o *kernelRequest, caller *auth.Caller) (*corev1.PodTemplateSpec, error) {
	if a.Image == "" {
		return nil, problem.New(http.StatusConflict, "kernels need an image that contains muster-notebook, but none is configured",
			"Ask an administrator to set --notebook-image to Muster's image.")
	}
	resources, err := kernelResources(o)
	if err != nil {
		return nil, err
	}
	mount := corev1.VolumeMount{Name: tools, MountPath: toolsDir}
	required := corev1.PodTemplateSpec{
		ObjectMeta: metav1.ObjectMeta{Annotations: map[string]string{"kubectl.kubernetes.io/default-container": container}},
		Spec: corev1.PodSpec{
			RestartPolicy: corev1.RestartPolicyNever,
			Volumes:       []corev1.Volume{{Name: tools, VolumeSource: corev1.VolumeSource{EmptyDir: &corev1.EmptyDirVolumeSource{}}}},
			InitContainers: []corev1.Container{{
				Name: tools, Image: a.Image, Command: []string{tools, "install", toolsDir}, VolumeMounts: []corev1.VolumeMount{mount},
				SecurityContext: &corev1.SecurityContext{AllowPrivilegeEscalation: new(false),
					Capabilities: &corev1.Capabilities{Drop: []corev1.Capability{"ALL"}}},
			}},
			Containers: []corev1.Container{{
				Name: container, Image: cmp.Or(o.variables[imageVariable], o.spec.Image), Command: o.command(), Env: environment(o.variables, caller),
				Resources:    resources,
				VolumeMounts: []corev1.VolumeMount{mount}, TerminationMessagePolicy: corev1.TerminationMessageFallbackToLogsOnError,
			}},
		},
	}
	if queue := cmp.Or(o.variables[queueVariable], o.spec.Queue); queue != "" {
		required.Labels = map[string]string{v1alpha1.QueueLabel: queue}
	}
	if o.spec.PodTemplate == nil {
		return &required, nil
	}
	return mergeTemplates(o.spec.PodTemplate, &required)
}

// mergeTemplates applies override to original as a strategic merge patch, so containers with the same name are merged.
func mergeTemplates(original, override *corev1.PodTemplateSpec) (*corev1.PodTemplateSpec, error) {
	base, err := json.Marshal(original)
	if err != nil {
		return nil, err
	}
	patch, err := json.Marshal(override)
	if err != nil {
		return nil, err
	}
	text, err := strategicpatch.StrategicMergePatch(base, patch, corev1.PodTemplateSpec{})
	if err != nil {
		return nil, err
	}
	merged := &corev1.PodTemplateSpec{}
	return merged, json.Unmarshal(text, merged)
}

// command returns the container command, which runs the kernel under the agent.
func (o *kernelRequest) command() []string {
	command := []string{toolsDir + "/" + tools, "kernel", "--port=" + strconv.Itoa(agent.Port), "--idle-timeout=" + o.spec.idle.String()}
	if o.spec.InterruptMode == byMessage {
		command = append(command, "--interrupt-by-message")
	}
	if o.variables[workingDirVariable] != "" {
		command = append(command, "--elsewhere="+missingFileHint)
	}
	return slices.Concat(command, []string{"--"}, o.spec.Command)
}

func kernelResources(o *kernelRequest) (r corev1.ResourceRequirements, err error) {
	cpus, err := quantity.Positive(cmp.Or(o.variables[cpusVariable], o.spec.CPUs))
	if err != nil {
		return r, invalidVariable(cpusVariable, err.Error())
	}
	memory, err := quantity.ParseBinarySize(cmp.Or(o.variables[memoryVariable], o.spec.Memory))
	if err != nil {
		return r, invalidVariable(memoryVariable, err.Error())
	}
	r.Requests = corev1.ResourceList{corev1.ResourceCPU: cpus, corev1.ResourceMemory: memory}
	r.Limits = corev1.ResourceList{corev1.ResourceMemory: memory}
	gpus := o.spec.GPUs
	if requested := o.variables[gpusVariable]; requested != "" {
		if gpus, err = strconv.Atoi(requested); err != nil || gpus < 0 {
			return r, invalidVariable(gpusVariable, fmt.Sprintf("invalid GPU count %.40q", requested))
		}
	}
	if gpus > 0 {
		r.Limits[gpu] = *resource.NewQuantity(int64(gpus), resource.DecimalSI)
	}
	return r, nil
}

var variable = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_]*$`)

// environment returns the kernel's environment: the client's variables, with the user name taken from the token.
func environment(sent map[string]string, caller *auth.Caller) []corev1.EnvVar {
	all := []corev1.EnvVar{{Name: userVariable, Value: caller.Name}}
	for name, value := range sent {
		if variable.MatchString(name) && name != userVariable && name != timeoutVariable {
			all = append(all, corev1.EnvVar{Name: name, Value: escaped(value)})
		}
	}
	slices.SortFunc(all, func(x, y corev1.EnvVar) int { return cmp.Compare(x.Name, y.Name) })
	return all
}

// escaped escapes text so that Kubernetes does not expand $(NAME) in it.
func escaped(text string) string { return strings.ReplaceAll(text, "$", "$$") }

const (
	// defaultClientTimeout is the launch timeout of Jupyter's clients. They wait two more seconds for the response.
	defaultClientTimeout = 40 * time.Second
	// margin is the part of the timeout that is reserved for sending the response.
	margin = 6 * time.Second
)

// timeout returns how long the server may wait for the kernel before the client gives up.
func (o *kernelRequest) timeout() time.Duration {
	seconds, err := strconv.ParseFloat(o.variables[timeoutVariable], 64)
	if err != nil || seconds <= 0 || seconds > defaultClientTimeout.Seconds() {
		return defaultClientTimeout - margin
	}
	return max(time.Duration(seconds*float64(time.Second))-margin, 0)
}
