package submit

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/input/timespan"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/job/podloss"
	"muster.sh/muster/internal/job/request"
)

// submitOptions holds the flags that apply to jobs of every kind. Most of them become annotations on the job.
type submitOptions struct {
	jobview.Options
	after              []string
	schedule, timeZone string
	gpuMemory          string
	replace, update    bool
}

func (w *submitOptions) addFlags(cmd *cobra.Command) {
	cmd.Flags().StringSliceVar(&w.after, "after", nil, "comma-separated names or IDs of jobs or schedules that must succeed first")
	cmd.Flags().StringVar(&w.schedule, "schedule", "", `run the job on this cron schedule, such as "0 2 * * *"`)
	cmd.Flags().StringVar(&w.timeZone, "time-zone", "", "time zone of --schedule, such as Europe/Paris (default: UTC)")
	cmd.Flags().BoolVar(&w.replace, "replace", false, "update the schedule, or replace the finished job, that has the same name")
	cmd.Flags().BoolVar(&w.update, "update", false, "like --replace, but also restart a running Spark job with the new settings")
	cmd.Flags().StringVar(&w.TimeLimit, "time-limit", "", "stop the job if it runs longer than this, such as 2h, 90m or 1d")
	cmd.Flags().StringVar(&w.MaxWait, "max-wait", "", "cancel the job if it has not started within this time, such as 10m")
	cmd.Flags().StringVar(&w.InfrastructureRetries, "infrastructure-retries", "",
		"number of times that pods may be evicted, preempted or lost with their nodes, such as 3")
	cmd.Flags().StringVar(&w.gpuMemory, "gpu-memory", "", "use only this much memory of each GPU, such as 10Gi (default: whole GPUs)")
	cmd.Flags().StringVar(&w.NotifyURL, "notify-url", "", "URL to notify when the job finishes; an administrator must allow the host")
}

// apply validates the flags and applies them to the jobs. With --schedule, it replaces each job with a schedule.
func (w *submitOptions) apply(jobs []*unstructured.Unstructured) error {
	w.After, w.replace = strings.Join(w.after, ","), w.replace || w.update
	if err := jobview.Awaitable.Check(w.Annotations()); err != nil {
		return fmt.Errorf("--after: %w", err)
	}
	for _, span := range []struct {
		flag string
		text *string
	}{{"--time-limit", &w.TimeLimit}, {"--max-wait", &w.MaxWait}} {
		if *span.text == "" {
			continue
		}
		if err := timespan.CheckNew(*span.text); err != nil {
			return fmt.Errorf("%s: %w", span.flag, err)
		}
		*span.text = timespan.Normalize(*span.text)
	}
	if _, _, err := podloss.Allowed(&metav1.ObjectMeta{Annotations: w.Annotations()}); err != nil {
		return fmt.Errorf("--infrastructure-retries: %w", err)
	}
	for i, job := range jobs {
		w.Annotate(job)
		k, scheduled, err := request.Schedule(kindOf(job), job, w.schedule, w.timeZone)
		if err != nil {
			return fmt.Errorf("--schedule, --time-zone: %w", err)
		}
		if jobs[i] = scheduled; w.replace && k.Class == jobview.ServerClass {
			return fmt.Errorf("--replace applies only to jobs and schedules: to change a %s, use kubectl apply", k.API)
		}
	}
	if w.replace {
		sortByDependencies(jobs)
	}
	return nil
}

// sortByDependencies moves each job behind the jobs that it depends on. Otherwise the earlier job with the name of a
// dependency could satisfy that dependency before it is replaced.
func sortByDependencies(jobs []*unstructured.Unstructured) {
	sorted, seen := make([]*unstructured.Unstructured, 0, len(jobs)), map[*unstructured.Unstructured]bool{}
	var visit func(*unstructured.Unstructured)
	visit = func(job *unstructured.Unstructured) {
		if seen[job] {
			return
		}
		seen[job] = true
		refs, _ := jobview.Awaitable.Parse(job.GetAnnotations()[v1alpha1.AfterAnnotation]) // Most jobs have no dependencies.
		for _, ref := range refs {
			for _, other := range jobs {
				if other.GetName() == ref.Name {
					visit(other)
				}
			}
		}
		sorted = append(sorted, job)
	}
	for _, job := range jobs {
		visit(job)
	}
	copy(jobs, sorted)
}
