package script

import (
	"fmt"
	"maps"
	"slices"
	"strconv"

	kubeflow "github.com/kubeflow/training-operator/pkg/apis/kubeflow.org/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/fault"
	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/job/request"
	"muster.sh/muster/internal/notebook/notebookpod"
	"muster.sh/muster/internal/notebook/notebookspec"
	"muster.sh/muster/internal/pod/podtext"
)

const (
	// Helper is the path of Muster's binary in the main container.
	Helper  = notebookspec.BinaryDir + "/" + notebookpod.Program
	workDir = "/workdir"
	// torchPort is the default of torchrun.
	torchPort, coordinatorPort = "29500", "29499"
	// Release is the byte with which a client ends an interactive job, as input of the helper's command keep-alive.
	Release byte = 'q'
	// AbandonedExitCode is the exit code of an interactive job without a client.
	AbandonedExitCode = jobview.AbandonedExitCode
	// abandonedAfter is how long an interactive job runs without a client.
	abandonedAfter = "10m"
)

// template returns the pod template, with warnings.
func (s *Script) template(musterImage string) (t *corev1.PodTemplateSpec, warnings []string, err error) {
	main := corev1.Container{Name: "main", Image: s.Image, TerminationMessagePolicy: corev1.TerminationMessageFallbackToLogsOnError}
	if s.Framework == TensorFlow {
		main.Name = kubeflow.TFJobDefaultContainerName
	}
	var note string
	if main.Resources, note, err = s.resources(); err != nil {
		return nil, nil, err
	} else if note != "" {
		warnings = append(warnings, note)
	}
	for _, word := range s.Command {
		main.Command = append(main.Command, podtext.Literal(word))
	}
	t = &corev1.PodTemplateSpec{}
	if s.Checkpoints {
		t.Annotations = map[string]string{v1alpha1.CheckpointSignalAnnotation: "readiness"}
		main.ReadinessProbe = &corev1.Probe{
			ProbeHandler:  corev1.ProbeHandler{Exec: &corev1.ExecAction{Command: []string{"test", "!", "-e", "/tmp/checkpointed"}}},
			PeriodSeconds: 2, TimeoutSeconds: 30, FailureThreshold: 1,
		}
	}
	if s.size() > 1 && s.Framework != TensorFlow {
		t.Labels, t.Spec.Subdomain = map[string]string{request.WorkersLabel: "true"}, request.WorkersService
	}
	if main.Env, main.EnvFrom, err = s.variables(); err != nil {
		return nil, nil, err
	}
	t.Spec.Containers = []corev1.Container{main}
	if err := s.addHelper(&t.Spec, musterImage); err != nil {
		return nil, nil, err
	}
	return t, warnings, s.addVolumes(&t.Spec)
}

// leader returns the host name of the worker with rank 0. It follows the job's name, so a retry needs no change.
func (s *Script) leader() string {
	if s.Framework == TensorFlow {
		return "$(MUSTER_JOB)-worker-0"
	}
	return "$(MUSTER_JOB)-0." + request.WorkersService
}

// variables returns the variables of the main container. The user's variables come last, and so take precedence.
func (s *Script) variables() (env []corev1.EnvVar, sources []corev1.EnvFromSource, err error) {
	set := func(name, value string) { env = append(env, corev1.EnvVar{Name: name, Value: value}) }
	setLabel := func(name, label string) {
		env = append(env, corev1.EnvVar{Name: name, ValueFrom: &corev1.EnvVarSource{
			FieldRef: &corev1.ObjectFieldSelector{FieldPath: "metadata.labels['" + label + "']"},
		}})
	}
	set("PYTHONUNBUFFERED", "1")
	if s.Framework == TensorFlow {
		setLabel("MUSTER_JOB", kubeflow.JobNameLabel)
		setLabel("MUSTER_RANK", kubeflow.ReplicaIndexLabel)
	} else {
		setLabel("MUSTER_JOB", batchv1.JobNameLabel)
		setLabel("MUSTER_RANK", batchv1.JobCompletionIndexAnnotation)
		set("PET_NNODES", strconv.Itoa(s.size()))
		set("PET_NPROC_PER_NODE", strconv.Itoa(max(s.GPUs, 1)))
	}
	if s.Framework != TensorFlow && s.size() > 1 {
		setLabel("MUSTER_JOB_ID", batchv1.ControllerUidLabel)
		for _, prefix := range []string{"PET_", ""} { // torchrun reads the first set, and a program without a launcher the second.
			set(prefix+"NODE_RANK", "$(MUSTER_RANK)")
			set(prefix+"MASTER_ADDR", s.leader())
			set(prefix+"MASTER_PORT", torchPort)
		}
		set("RANK", "$(MUSTER_RANK)")
		set("WORLD_SIZE", strconv.Itoa(s.size()))
	}
	for _, name := range slices.Sorted(maps.Keys(s.Env)) {
		if slices.Contains([]string{"MUSTER_JOB", "MUSTER_JOB_ID", "MUSTER_RANK"}, name) {
			return nil, nil, fault.Invalid("env", "Muster sets the variable "+name)
		}
		env = slices.DeleteFunc(env, func(v corev1.EnvVar) bool { return v.Name == name })
		set(name, podtext.Literal(s.Env[name]))
	}
	for _, text := range s.EnvFrom {
		source, err := notebookspec.ParseEnvSource(text)
		if err != nil {
			return nil, nil, fault.Invalid("envFrom", err.Error())
		}
		if secret := source.SecretRef; secret != nil {
			sources = append(sources, corev1.EnvFromSource{SecretRef: &corev1.SecretEnvSource{LocalObjectReference: reference(secret)}})
		} else {
			name := reference(source.ConfigMapRef)
			sources = append(sources, corev1.EnvFromSource{ConfigMapRef: &corev1.ConfigMapEnvSource{LocalObjectReference: name}})
		}
	}
	return env, sources, nil
}

func reference(r *notebookspec.NotebookReference) corev1.LocalObjectReference {
	return corev1.LocalObjectReference(*r)
}

// needsHelper reports whether the command must run through package worker.
func (s *Script) needsHelper() bool {
	return s.Folder != "" || len(s.Rows) > 0 || s.Interactive || s.isCoordinated()
}

// addHelper runs the command through package worker, if the job needs that.
func (s *Script) addHelper(pod *corev1.PodSpec, musterImage string) error {
	if !s.needsHelper() {
		return nil
	}
	main := &pod.Containers[0]
	var flags []string
	if s.Folder != "" {
		flags, main.WorkingDir = append(flags, "--folder="+podtext.Literal(s.Folder)), workDir
		mount(pod, "workdir", workDir, corev1.VolumeSource{EmptyDir: &corev1.EmptyDirVolumeSource{}})
	}
	if len(s.Rows) > 0 {
		flags = append(flags, "--rows="+podtext.Literal(s.encodeRows()))
	}
	if s.Interactive {
		flags, main.Command = append(flags, "--hold="+abandonedAfter), nil
	}
	if s.isCoordinated() {
		identity := "$(MUSTER_JOB_ID)"
		if s.Framework == TensorFlow {
			identity = "$(MUSTER_JOB)"
		}
		flags = append(flags, fmt.Sprintf("--size=%d", s.size()), fmt.Sprintf("--retries=%d", s.Retries),
			"--coordinator="+s.leader()+":"+coordinatorPort, "--token="+identity)
	}
	if musterImage == "" {
		return fault.New(cause.Blocked, "the job needs Muster's image, whose name is unknown: upgrade Muster's chart with visibility.enabled, "+
			"or use a server with --notebook-image")
	}
	main.Command = slices.Concat([]string{Helper, "worker", "--rank=$(MUSTER_RANK)"}, flags, []string{"--"}, main.Command)
	pod.InitContainers = []corev1.Container{notebookspec.Installer(musterImage)}
	mount(pod, notebookspec.BinaryVolume, notebookspec.BinaryDir, corev1.VolumeSource{EmptyDir: &corev1.EmptyDirVolumeSource{}})
	return nil
}

// addVolumes adds shared memory, the preemption notice and the user's volumes.
func (s *Script) addVolumes(pod *corev1.PodSpec) error {
	mount(pod, "shared-memory", "/dev/shm", corev1.VolumeSource{EmptyDir: &corev1.EmptyDirVolumeSource{Medium: corev1.StorageMediumMemory}})
	notice := corev1.DownwardAPIVolumeFile{
		Path: "evict-at", FieldRef: &corev1.ObjectFieldSelector{FieldPath: "metadata.annotations['" + v1alpha1.EvictAtAnnotation + "']"},
	}
	mount(pod, "notice", "/etc/notice", corev1.VolumeSource{
		DownwardAPI: &corev1.DownwardAPIVolumeSource{Items: []corev1.DownwardAPIVolumeFile{notice}},
	})
	var own, volumes []v1alpha1.NotebookVolume
	for _, m := range pod.Containers[0].VolumeMounts {
		own = append(own, v1alpha1.NotebookVolume{MountPath: m.MountPath, Ephemeral: true})
	}
	for _, text := range s.Volumes {
		v, err := notebookspec.ParseVolume(text)
		if err != nil {
			return fault.Invalid("volumes", err.Error())
		}
		volumes = append(volumes, v1alpha1.NotebookVolume(v))
	}
	if err := notebookspec.CheckVolumes(slices.Concat(own, volumes)); err != nil {
		return fault.Invalid("volumes", err.Error())
	}
	notebookspec.Mount(pod, volumes)
	return nil
}

func mount(pod *corev1.PodSpec, name, path string, source corev1.VolumeSource) {
	pod.Volumes = append(pod.Volumes, corev1.Volume{Name: name, VolumeSource: source})
	pod.Containers[0].VolumeMounts = append(pod.Containers[0].VolumeMounts, corev1.VolumeMount{Name: name, MountPath: path})
}
