package jobs

import (
	"fmt"
	"maps"
	"net/http"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/job/request"
	"muster.sh/muster/notebooks-api/problem"
)

// SubmitOptions are query parameters that modify the submitted manifest. Most of them set the equivalent annotation.
type SubmitOptions struct {
	Template  string `json:",omitempty" query:"template" maxLength:"253" doc:"The name of a template to merge the manifest with. The manifest then needs only the fields that differ, and can be empty."`
	After     string `json:",omitempty" query:"after" maxLength:"4096" example:"extract,spark/load" doc:"A comma-separated list of jobs in the same namespace. The job starts after all of them have succeeded."`
	TimeLimit string `json:",omitempty" query:"timeLimit" maxLength:"64" example:"2h" doc:"The maximum run time of the job, such as 2h, 90m, 1d, PT2H or 7200 (seconds)."`
	MaxWait   string `json:",omitempty" query:"maxWait" maxLength:"64" example:"10m" doc:"The maximum time that the job may wait to start. After this time it is cancelled."`
	Retries   string `json:",omitempty" query:"infrastructureRetries" pattern:"^([0-9]{0,3}|1000)$" example:"3" doc:"How many times the job's pods may be evicted, preempted or lost with their nodes. These losses do not count against the job's own retries. Defaults to 3 for a SparkApplication's driver, and to unlimited otherwise."`
	NotifyURL string `json:",omitempty" query:"notifyUrl" maxLength:"2048" doc:"A URL that receives a POST request when the job ends. An administrator must allow its host."`
	Array     int    `json:",omitempty" query:"array" minimum:"0" maximum:"100000" doc:"Run a Job as an array of this many pods. Each pod starts independently, and gets its zero-based index in JOB_COMPLETION_INDEX."`
	Together  bool   `json:",omitempty" query:"together" doc:"Start all pods of the array together as one gang."`
	Schedule  string `json:",omitempty" query:"schedule" maxLength:"256" example:"0 2 * * *" doc:"A cron expression. Creates a schedule that runs the SparkApplication or Job, instead of running the job now."`
	TimeZone  string `json:",omitempty" query:"timeZone" maxLength:"64" example:"Europe/Paris" doc:"The time zone of the schedule. Defaults to UTC."`
	GPUMemory string `json:",omitempty" query:"gpuMemory" maxLength:"64" example:"10Gi" doc:"Use only this much memory of each GPU that the job requests, so that other pods can share the GPU. Defaults to whole GPUs."`
	Replace   bool   `json:",omitempty" query:"replace" doc:"If the name is taken, update the schedule or replace the finished job that has the name. An unfinished job is never replaced."`
	Update    bool   `json:",omitempty" query:"update" doc:"Like replace, but also restart an unfinished SparkApplication that has the name with the new settings."`
}

// apply applies the options to a manifest.
func (w *SubmitOptions) apply(kind *jobview.Kind, o *unstructured.Unstructured) error {
	shared := jobview.Options{
		After: w.After, TimeLimit: w.TimeLimit, MaxWait: w.MaxWait, InfrastructureRetries: w.Retries, NotifyURL: w.NotifyURL,
	}
	shared.Annotate(o)
	if w.Array == 0 {
		return nil
	}
	if kind != jobview.BatchJob {
		return problem.New(http.StatusBadRequest, "a "+kind.API+" cannot be an array", "Send a Job, or submit each job separately.")
	}
	if err := request.MakeArray(o, w.Array, w.Together); err != nil {
		return problem.New(http.StatusBadRequest, err.Error(), "Correct the manifest. /docs has an example.")
	}
	return nil
}

// checkAnnotations returns a problem if an annotation has an invalid value.
func checkAnnotations(annotations map[string]string) error {
	err := jobview.CheckAnnotations(annotations)
	if err == nil {
		return nil
	}
	p := problem.New(http.StatusBadRequest, err.Error(), "Correct the value.")
	for _, key := range slices.Sorted(maps.Keys(annotations)) {
		if err := jobview.CheckAnnotations(map[string]string{key: annotations[key]}); err != nil {
			p.Wrong = append(p.Wrong, problem.FieldError{Location: "body.metadata.annotations." + key, Message: fmt.Sprintf("%.1000s", err)})
		}
	}
	return p
}
