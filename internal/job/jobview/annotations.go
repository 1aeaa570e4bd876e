package jobview

import (
	"errors"
	"fmt"
	"net/url"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/input/timespan"
	"muster.sh/muster/internal/job/podloss"
	"muster.sh/muster/internal/spark/plan"
)

// durationAnnotations lists the annotations that hold a duration, each with the parser that the operators use.
var durationAnnotations = []struct {
	key   string
	parse func(string) (time.Duration, error)
}{
	{v1alpha1.TimeLimitAnnotation, timespan.Parse}, {v1alpha1.MaxWaitAnnotation, timespan.Parse},
	{v1alpha1.StartTimeoutAnnotation, timespan.ParseOrZero}, {v1alpha1.IdleTimeoutAnnotation, timespan.ParseOrZero},
}

// CheckAnnotations returns an error with one line for each workload annotation that has an invalid value. It does not
// check the annotations of pods, because the scheduler reports invalid pod annotations when it explains why a pod
// waits.
func CheckAnnotations(annotations map[string]string) error {
	_, _, err := podloss.Allowed(&metav1.ObjectMeta{Annotations: annotations})
	errs := []error{Awaitable.Check(annotations), err}
	for _, a := range durationAnnotations {
		if text := annotations[a.key]; text != "" {
			if _, err := a.parse(text); err != nil {
				errs = append(errs, fmt.Errorf("%s: %w", a.key, err))
			}
		}
	}
	if text := annotations[v1alpha1.MaxMemoryAnnotation]; text != "" {
		if _, err := plan.ParseMaxMemory(text); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", v1alpha1.MaxMemoryAnnotation, err))
		}
	}
	if text := annotations[v1alpha1.NotifyURLAnnotation]; text != "" {
		if to, err := url.Parse(text); err != nil || to.Host == "" || to.Scheme != "http" && to.Scheme != "https" {
			errs = append(errs, fmt.Errorf("%s: invalid URL %.40q: use a value such as https://hooks.example.com/jobs",
				v1alpha1.NotifyURLAnnotation, text))
		}
	}
	return errors.Join(errs...)
}

// invalidAnnotations returns the message for annotations that the operators ignore because they are invalid, or "".
func invalidAnnotations(annotations map[string]string) string {
	if err := CheckAnnotations(annotations); err != nil {
		return "ignoring the annotation " + strings.ReplaceAll(err.Error(), "\n", "; and ")
	}
	return ""
}

// InvalidAnnotations describes the job's annotations that have invalid values, or returns "".
func (j *Job) InvalidAnnotations() string { return j.invalid }
