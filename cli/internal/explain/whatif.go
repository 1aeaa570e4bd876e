package explain

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/spf13/cobra"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	explainv1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/cli/internal/workload"
	"muster.sh/muster/internal/input/quantity"
	"muster.sh/muster/internal/input/timespan"
	"muster.sh/muster/internal/kube/schedulerclient"
	"muster.sh/muster/internal/pod/gpuclaim"
)

// whatIfOptions describes a hypothetical gang.
type whatIfOptions struct {
	workers                          int
	gpus                             int64
	cpus, memory, gpuMemory, flavors string
	queue, inPlaceOf, gpuResource    string
	priorityClass, runtime           string
	nodeSelector                     map[string]string
	lent                             bool
}

// NewWhatIfCommand returns the command "muster whatif".
func NewWhatIfCommand(c *apiclient.Caller) *cobra.Command {
	a, s, format := &apiclient.Scheduler{Caller: c}, &whatIfOptions{}, ""
	cmd := &cobra.Command{
		Use: "whatif WORKERS", Short: "Estimate when a hypothetical job would start", Args: cobra.ExactArgs(1),
		Long: `Estimate whether a gang of workers would start now and, if not, why it would wait. The command does not
submit or change anything.

With --in-place-of, estimate whether a waiting job would start if it had these workers instead. The job keeps
its position in the queue, its node selector and its tolerations.`,
		Example: `  muster whatif 10 --gpus 2
  muster whatif 4 --cpus 16 --memory 64Gi --queue nlp
  muster whatif 16 --gpus 2 --in-place-of tf/pretrain`,
		RunE: func(cmd *cobra.Command, args []string) error {
			var err error
			if s.workers, err = strconv.Atoi(args[0]); err != nil || s.workers < 1 {
				return fmt.Errorf("invalid number of workers %q: use a positive integer, as in: muster whatif 10 --gpus 2", args[0])
			}
			result, err := getForecast(cmd, a, s)
			if err != nil {
				return err
			}
			if format != "" {
				return output.PrintAs(cmd.OutOrStdout(), format, result)
			}
			output.PrintNotes(cmd, result.Warnings...)
			t := output.TerminalOf(cmd.OutOrStdout())
			_, err = fmt.Fprintln(cmd.OutOrStdout(), strings.Join(s.lines(t, result), "\n"))
			return err
		},
	}
	a.AddFlags(cmd)
	f := cmd.Flags()
	f.Int64Var(&s.gpus, "gpus", 0, "number of GPUs for each worker")
	f.StringVar(&s.gpuMemory, "gpu-memory", "", "use only this much memory of each GPU, such as 10Gi (default: whole GPUs)")
	f.StringVar(&s.gpuResource, "gpu-resource", workload.GPUResource, "resource name of the GPUs")
	f.StringVar(&s.cpus, "cpus", "1", "number of CPUs for each worker, such as 4 or 500m")
	f.StringVar(&s.memory, "memory", "1Gi", "amount of memory for each worker")
	f.StringVar(&s.queue, "queue", "", "queue that the workers are charged to (default: the queue of the namespace or the job)")
	f.StringVar(&s.inPlaceOf, "in-place-of", "", "waiting job that the workers would replace, as [KIND/]NAME")
	f.StringVar(&s.flavors, "flavors", "", "flavors that the workers accept, in order, such as h100,a100")
	f.StringVar(&s.runtime, "runtime", "", "maximum runtime that the workers declare, such as 20m")
	f.StringVar(&s.priorityClass, "priority-class", "", "PriorityClass of the workers")
	f.StringToStringVar(&s.nodeSelector, "node-selector", nil, "labels that the nodes must have, as KEY=VALUE")
	f.BoolVar(&s.lent, "lent", false, "run the workers on lent capacity (default: like the job in --in-place-of)")
	f.StringVarP(&format, "output", "o", "", "output format: json or yaml")
	return cmd
}

// requests returns the resource requests of each worker.
func (s *whatIfOptions) requests(cmd *cobra.Command) (corev1.ResourceList, error) {
	cpus, err := quantity.Parse(strings.TrimSpace(s.cpus))
	if err != nil || cpus.Sign() < 0 {
		return nil, fmt.Errorf("--cpus: invalid quantity %.40q: use a value such as 4 or 500m", s.cpus)
	}
	memory, err := quantity.Parse(s.memory)
	if err != nil || !memory.IsZero() { // Workers may request no memory.
		var note string
		if memory, note, err = quantity.ParseSize(s.memory); err != nil {
			return nil, fmt.Errorf("--memory: %w", err)
		}
		output.PrintNotes(cmd, note)
	}
	all := corev1.ResourceList{corev1.ResourceCPU: cpus, corev1.ResourceMemory: memory}
	if s.gpus < 0 {
		return nil, fmt.Errorf("--gpus: invalid value %d: must not be negative", s.gpus)
	}
	if err := s.normalizeGPUShare(cmd); err != nil {
		return nil, fmt.Errorf("--gpu-memory: %w", err)
	}
	if s.gpus > 0 {
		all[corev1.ResourceName(s.gpuResource)] = *resource.NewQuantity(s.gpus, resource.DecimalSI)
	}
	return all, nil
}

// template returns the pod template of the workers.
func (s *whatIfOptions) template(requests corev1.ResourceList) (corev1.PodTemplateSpec, error) {
	var pod corev1.PodTemplateSpec
	if s.flavors != "" {
		metav1.SetMetaDataAnnotation(&pod.ObjectMeta, v1alpha1.FlavorsAnnotation, s.flavors)
	}
	if s.lent {
		metav1.SetMetaDataLabel(&pod.ObjectMeta, v1alpha1.LentCapacityLabel, "true")
	}
	pod.Spec = corev1.PodSpec{RestartPolicy: corev1.RestartPolicyNever, Containers: []corev1.Container{{
		Name: "main", Image: "none", Resources: corev1.ResourceRequirements{Requests: requests, Limits: requests},
	}}}
	pod.Spec.PriorityClassName, pod.Spec.NodeSelector = s.priorityClass, s.nodeSelector
	if s.runtime != "" {
		if d, err := timespan.Parse(s.runtime); err != nil || d <= 0 {
			return pod, fmt.Errorf("--runtime: invalid duration %.40q: use a value such as 20m or 2h", s.runtime)
		}
		metav1.SetMetaDataAnnotation(&pod.ObjectMeta, v1alpha1.RuntimeAnnotation, s.runtime)
	}
	return pod, nil
}

// normalizeGPUShare validates --gpu-memory, and rewrites it as a Kubernetes quantity.
func (s *whatIfOptions) normalizeGPUShare(cmd *cobra.Command) error {
	if s.gpuMemory == "" {
		return nil
	}
	if s.gpuResource != gpuclaim.GPU {
		return fmt.Errorf("only %s can be shared: omit --gpu-resource", gpuclaim.GPU)
	}
	share, note, err := gpuclaim.Parse(s.gpuMemory, s.gpus)
	if err != nil {
		return err
	}
	output.PrintNotes(cmd, note)
	s.gpus, s.gpuMemory = share.Count, share.Memory().String()
	return nil
}

// forecast is the result of a what-if query, with the number of nodes on which the workers would start.
type forecast struct {
	explainv1.Prediction
	Nodes  int    `json:"nodes,omitempty"`
	Flavor string `json:"flavor,omitempty"`
}

// flavor returns a phrase with the flavor in which all workers would start, or "".
func (f *forecast) flavor() string {
	if f.Flavor == "" {
		return ""
	}
	return " of flavor " + f.Flavor
}

// getForecast queries the scheduler or, after a login, Muster's server.
func getForecast(cmd *cobra.Command, a *apiclient.Scheduler, s *whatIfOptions) (*forecast, error) {
	requests, err := s.requests(cmd)
	if err != nil {
		return nil, err
	}
	namespace, _, err := a.RestConfig()
	if err != nil {
		return nil, err
	}
	query := explainv1.WhatIf{Queue: s.queue}
	if s.inPlaceOf != "" {
		g, err := a.FindGang(cmd, s.inPlaceOf)
		if err != nil {
			return nil, err
		}
		query.InPlaceOf = &explainv1.Named{Kind: g.Kind, Name: g.Name}
		s.lent = s.lent || g.WaitsForLent && !cmd.Flags().Changed("lent")
	}
	pod, err := s.template(requests)
	if err != nil {
		return nil, err
	}
	remote, err := a.Caller.Server()
	if err != nil {
		return nil, err
	}
	replacedID := ""
	if s.inPlaceOf != "" {
		if conn, j, _, err := workload.Open(cmd.Context(), a.Caller, s.inPlaceOf); err == nil {
			if err := keepNodes(cmd.Context(), &pod.Spec, &j.Job, conn.ConfigMap); err != nil {
				conn.Note.Printf("the forecast ignores the node constraints of %s: %v", s.inPlaceOf, err)
			}
			replacedID = string(j.Object.GetUID())
		} else if remote != nil { // Only the scheduler knows gangs that are not jobs.
			return nil, err
		}
	}
	if remote != nil {
		return forecastFromServer(cmd.Context(), remote, s, namespace, replacedID, pod)
	}
	query.Members = []explainv1.Members{{Role: "worker", Count: s.workers, Template: pod, GPUMemory: s.gpuMemory}}
	client, err := a.Client()
	if err != nil {
		return nil, err
	}
	result, err := client.WhatIf(cmd.Context(), namespace, query)
	if err != nil {
		return nil, err
	}
	nodes := map[string]bool{}
	for _, p := range result.Placings {
		nodes[p.Node] = true
	}
	return &forecast{*result, len(nodes), schedulerclient.FlavorOf(result.Placings)}, nil
}

// forecastFromServer submits a Job with the workers as a dry run, and returns the server's forecast.
func forecastFromServer(
	ctx context.Context, s *apiclient.Server, options *whatIfOptions, namespace, replacedID string, pod corev1.PodTemplateSpec,
) (*forecast, error) {
	workers := new(int32(options.workers))
	job := &batchv1.Job{
		TypeMeta:   metav1.TypeMeta{APIVersion: "batch/v1", Kind: "Job"},
		ObjectMeta: metav1.ObjectMeta{GenerateName: "what-if-", Namespace: namespace},
		Spec:       batchv1.JobSpec{Parallelism: workers, Completions: workers, Template: pod},
	}
	metav1.SetMetaDataAnnotation(&job.Spec.Template.ObjectMeta, v1alpha1.GangMembersAnnotation, strconv.Itoa(options.workers))
	if options.queue != "" {
		metav1.SetMetaDataLabel(&job.Spec.Template.ObjectMeta, v1alpha1.QueueLabel, options.queue)
	}
	result, err := s.Forecast(ctx, job, options.gpuMemory, replacedID)
	if err != nil {
		return nil, err
	}
	if !result.Starts && result.Verdict == nil {
		return nil, fmt.Errorf("no estimate is available: %s", cmp.Or(result.Unknown, "the server has no forecast"))
	}
	result.Ahead = max(result.Place-1, 0)
	return &forecast{result.Prediction, result.Nodes, result.Flavor}, nil
}

// lines formats a forecast: whether the workers would start now, and otherwise why they would wait.
func (s *whatIfOptions) lines(t output.Terminal, result *forecast) []string {
	subject := output.Count(s.workers, "worker")
	if s.inPlaceOf != "" { // Sentence capitalizes the first word, so that word must not be the job's name.
		subject = fmt.Sprintf("With %s, %s", subject, s.inPlaceOf)
	}
	switch {
	case result.Starts && result.Nodes > 0:
		return t.Sentence(output.ToneNormal, subject+" would start now, on "+output.Count(result.Nodes, "node")+result.flavor())
	case result.Starts:
		return t.Sentence(output.ToneNormal, subject+" would start now")
	case result.Evicted != "":
		return t.Sentence(output.ToneNormal, subject+" would start after Muster has evicted "+result.Evicted)
	}
	v := result.Verdict
	summary := cmp.Or(v.Summary, v.Message)
	unknown := cmp.Or(result.WhyNoEstimate, "it depends on jobs whose start or end cannot be predicted")
	start := cmp.Or(result.Estimate, &explainv1.Start{Unknown: unknown, WhyNoEstimate: result.WhyNoEstimate})
	g := &explainv1.Gang{Queue: result.Queue, Minimum: s.workers, Place: result.Ahead + 1, Verdict: *v, Start: start}
	return append(append(t.Sentence(toneOfVerdict(v), summary), ""), t.Lines(gangDetails(g))...)
}
