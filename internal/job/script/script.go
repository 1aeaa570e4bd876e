// Package script builds a job from an image and a command. The CLI and the HTTP API share it.
package script

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/util/validation"

	"muster.sh/muster/internal/fault"
	"muster.sh/muster/internal/input/quantity"
	"muster.sh/muster/internal/input/timespan"
	"muster.sh/muster/internal/pod/gpuclaim"
)

// Script describes a job.
type Script struct {
	Name      string   `json:"name,omitempty" maxLength:"52" doc:"The name of the job. Defaults to a generated name."`
	Image     string   `json:"image" example:"pytorch/pytorch"`
	Command   []string `json:"command,omitempty" example:"[\"torchrun\", \"train.py\"]" doc:"The program and its arguments. No shell interprets them. For one pod without a folder, defaults to the image's command."`
	Folder    string   `json:"folder,omitempty" doc:"The URL of an uploaded .tar.gz file. The command starts in /workdir, which has its content."`
	Framework string   `json:"framework,omitempty" enum:"pytorch,tensorflow" doc:"tensorflow creates a TFJob, which sets TF_CONFIG. Defaults to pytorch."`

	Nodes  int    `json:"nodes,omitempty" minimum:"0" maximum:"1024" doc:"The number of pods that start together. Defaults to 1."`
	GPUs   int    `json:"gpus,omitempty" minimum:"0" maximum:"1024" doc:"The number of GPUs of each pod."`
	CPUs   string `json:"cpus,omitempty" example:"4" doc:"The CPU request of each pod. Defaults to 1."`
	Memory string `json:"memory,omitempty" example:"16Gi" doc:"The memory of each pod. Defaults to a request of 1Gi without a limit."`

	Queue    string   `json:"queue,omitempty" doc:"Defaults to the namespace's queue."`
	Flavors  []string `json:"flavors,omitempty" doc:"The accepted flavors, in order of preference."`
	Topology string   `json:"topology,omitempty" example:"topology.kubernetes.io/zone" doc:"A node label that must have one value for all pods."`
	Runtime  string   `json:"runtime,omitempty" example:"2h" doc:"The longest expected runtime, which lets the job start earlier in a gap."`
	Retries  int      `json:"retries,omitempty" minimum:"0" maximum:"1000" doc:"How often the command restarts after a failure, on all pods together."`
	// Checkpoints is opt-in, because its probe needs the program test in the image.
	Checkpoints bool `json:"checkpoints,omitempty" doc:"The program reports a checkpoint by creating /tmp/checkpointed, which ends a preemption notice early."`

	Volumes []string          `json:"volumes,omitempty" example:"[\"pvc/results:/results\"]" doc:"Volumes in the form pvc/NAME:PATH, secret/NAME:PATH or configmap/NAME:PATH, optionally with :ro."`
	Env     map[string]string `json:"env,omitempty" doc:"Environment variables."`
	EnvFrom []string          `json:"envFrom,omitempty" example:"[\"secret/tokens\"]" doc:"Sources of variables, in the form secret/NAME or configmap/NAME."`

	Array       int                 `json:"array,omitempty" minimum:"0" maximum:"100000" doc:"Run the command this many times, with an index from 0 in JOB_COMPLETION_INDEX."`
	Rows        []map[string]string `json:"rows,omitempty" doc:"The variables of each index. The array defaults to one index for each row."`
	Parallelism int                 `json:"parallelism,omitempty" minimum:"0" doc:"The number of indexes that may run at once. Defaults to 1000."`

	Interactive bool `json:"interactive,omitempty" doc:"Run no command, and wait for the shell of muster submit script --interactive."`
}

// TensorFlow is the framework that creates a TFJob.
const TensorFlow = "tensorflow"

// CommandRequired is the problem with a missing command.
const CommandRequired = "a command is required, such as: python train.py"

// maxRowBytes limits the rows of an array, because each pod has a copy of all rows.
const maxRowBytes = 64 << 10

var variableName = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_]*$`)

func (s *Script) size() int { return max(s.Nodes, 1) }

func (s *Script) indexes() int { return cmp.Or(s.Array, len(s.Rows)) }

// Check returns a *fault.Error for the first invalid field. Build calls it too.
func (s *Script) Check() error {
	isArray := s.indexes() > 0
	address, err := url.Parse(s.Folder)
	isURL := err == nil && (address.Scheme == "http" || address.Scheme == "https")
	for _, rule := range []struct {
		isBroken       bool
		field, problem string
	}{
		{s.Name != "" && (len(s.Name) > 52 || len(validation.IsDNS1035Label(s.Name)) > 0), "name",
			"use at most 52 lowercase letters, digits and dashes, starting with a letter"},
		{strings.TrimSpace(s.Image) == "", "image", "an image is required, such as python:3.13"},
		{len(s.Command) == 0 && !s.Interactive && s.needsHelper(), "command", CommandRequired},
		{s.Folder != "" && !isURL, "folder", "use the URL of an upload"},
		{!slices.Contains([]string{"", "pytorch", TensorFlow}, s.Framework), "framework", "use pytorch or tensorflow"},
		{s.Nodes < 0 || s.Nodes > 1024, "nodes", "use a number from 1 to 1024"},
		{s.GPUs < 0 || s.GPUs > 1024, "gpus", "use a number from 0 to 1024"},
		{s.Retries < 0 || s.Retries > 1000, "retries", "use a number from 0 to 1000"},
		{s.Array < 0 || s.Array > 100000, "array", "an array has at most 100,000 indexes"},
		{len(s.Rows) > 0 && s.Array > len(s.Rows), "array", fmt.Sprintf("there are %d indexes, but only %d rows", s.Array, len(s.Rows))},
		{isArray && (s.size() > 1 || s.Framework == TensorFlow), "array", "each index runs in one pod: use one node and the default framework"},
		{s.Parallelism != 0 && !isArray || s.Parallelism < 0, "parallelism", "use a positive number, and only for an array"},
		{s.Interactive && (isArray || s.size() > 1 || s.Framework == TensorFlow), "interactive",
			"an interactive job runs in one pod: use one node, the default framework and no array"},
		{s.Topology != "" && len(validation.IsQualifiedName(s.Topology)) > 0, "topology",
			"use a node label, such as topology.kubernetes.io/zone"},
		{len(validation.IsValidLabelValue(s.Queue)) > 0, "queue", "use the name of a queue"},
		{len(s.encodeRows()) > maxRowBytes, "rows", "the rows exceed 64 KiB; put them into the folder, and read the row JOB_COMPLETION_INDEX"},
	} {
		if rule.isBroken {
			return fault.Invalid(rule.field, rule.problem)
		}
	}
	if s.Runtime != "" {
		if err := timespan.CheckNew(s.Runtime); err != nil {
			return fault.Invalid("runtime", err.Error())
		}
	}
	for _, row := range s.Rows {
		if err := checkVariables("rows", row); err != nil {
			return err
		}
	}
	return checkVariables("env", s.Env)
}

func checkVariables(field string, variables map[string]string) error {
	for _, name := range slices.Sorted(maps.Keys(variables)) {
		if !variableName.MatchString(name) {
			return fault.Invalid(field, fmt.Sprintf("%.40q cannot be the name of a variable: use letters, digits and underscores", name))
		}
		if strings.Contains(variables[name], "\x00") {
			return fault.Invalid(field, fmt.Sprintf("the value of %.40s has a NUL character", name))
		}
	}
	return nil
}

// encodeRows returns the rows as the worker reads them.
func (s *Script) encodeRows() string {
	rows := make([][]string, min(len(s.Rows), max(0, s.indexes())))
	for i := range rows {
		for _, name := range slices.Sorted(maps.Keys(s.Rows[i])) {
			rows[i] = append(rows[i], name+"="+s.Rows[i][name])
		}
	}
	text, _ := json.Marshal(rows) // Lists of strings can be encoded.
	return string(text)
}

// resources returns the resources of the main container, and a note about a corrected unit.
func (s *Script) resources() (r corev1.ResourceRequirements, note string, err error) {
	cpus, err := quantity.Positive(cmp.Or(s.CPUs, "1"))
	if err != nil {
		return r, "", fault.Invalid("cpus", err.Error())
	}
	memory, note, err := quantity.ParseSize(cmp.Or(s.Memory, "1Gi"))
	if err != nil {
		return r, "", fault.Invalid("memory", err.Error())
	}
	r.Requests, r.Limits = corev1.ResourceList{corev1.ResourceCPU: cpus, corev1.ResourceMemory: memory}, corev1.ResourceList{}
	if s.Memory != "" {
		r.Limits[corev1.ResourceMemory] = memory
	}
	if s.GPUs > 0 {
		r.Limits[gpuclaim.GPU] = *resource.NewQuantity(int64(s.GPUs), resource.DecimalSI)
	}
	return r, note, nil
}
