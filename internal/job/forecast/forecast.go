// Package forecast turns a job that does not exist yet into a what-if query for the scheduler. The CLI and the HTTP API share it.
package forecast

import (
	"errors"
	"fmt"
	"strconv"

	sparkv1beta2 "github.com/kubeflow/spark-operator/v2/api/v1beta2"
	kubeflow "github.com/kubeflow/training-operator/pkg/apis/kubeflow.org/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	explainv1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/bookkeeping"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/pod/gpuclaim"
	"muster.sh/muster/internal/spark/admission"
	"muster.sh/muster/internal/spark/plan"
)

// ErrNoPods is the error for a job, such as a schedule, whose manifest defines no pods of its own.
var ErrNoPods = errors.New("the job does not create pods itself")

// SparkOptions returns the options with which the operator would run an application.
type SparkOptions func(*sparkv1beta2.SparkApplication) plan.Options

// Question returns the what-if query for the pods that a job starts with.
func Question(job *jobview.Job, options SparkOptions) (explainv1.WhatIf, error) {
	members, err := initialMembers(job, options)
	return explainv1.WhatIf{Queue: job.Queue, Members: members}, err
}

// DeclareShares replaces the claims for GPU shares in a query, whose templates do not exist yet, with the amounts of memory.
func DeclareShares(question *explainv1.WhatIf) (err error) {
	for i := range question.Members {
		m := &question.Members[i]
		if m.GPUMemory, err = gpuclaim.Unclaim(&m.Template.Spec); err != nil {
			return err
		}
	}
	return nil
}

func initialMembers(job *jobview.Job, options SparkOptions) ([]explainv1.Members, error) {
	switch o := job.Object.(type) {
	case *batchv1.Job:
		count, err := strconv.Atoi(o.Spec.Template.Annotations[v1alpha1.GangMembersAnnotation])
		if err != nil {
			return nil, fmt.Errorf("%s must be a whole number", v1alpha1.GangMembersAnnotation)
		}
		template := o.Spec.Template.DeepCopy()
		if lent, isSet := o.Labels[v1alpha1.LentCapacityLabel]; isSet { // An admission policy will copy the label.
			metav1.SetMetaDataLabel(&template.ObjectMeta, v1alpha1.LentCapacityLabel, lent)
		}
		setTimeLimit(template, o, o.Spec.ActiveDeadlineSeconds)
		return []explainv1.Members{{Count: count, Template: *template}}, nil
	case *sparkv1beta2.SparkApplication:
		planned, err := plan.Make(o, plan.NewSubmission(o), options(o))
		if err != nil {
			return nil, err
		}
		gang, err := admission.GangOf(planned.Objects)
		if err != nil {
			return nil, err
		}
		return gang.Members(), nil
	}
	var members []explainv1.Members
	for _, set := range job.LabeledPodSets() {
		if tf, isTFJob := job.Object.(*kubeflow.TFJob); isTFJob {
			set.Template = withGangSettings(&set.Template, tf)
		}
		members = append(members, explainv1.Members{Role: set.Role, Count: set.Count, Template: set.Template})
	}
	if len(members) == 0 {
		return nil, ErrNoPods
	}
	return members, nil
}

// withGangSettings returns a copy of a template with the runtime, time limit, flavors and priority that a TFJob sets for all its pods.
func withGangSettings(original *corev1.PodTemplateSpec, job *kubeflow.TFJob) corev1.PodTemplateSpec {
	template := original.DeepCopy()
	for _, key := range []string{v1alpha1.RuntimeAnnotation, v1alpha1.FlavorsAnnotation} {
		if value := job.Annotations[key]; value != "" {
			metav1.SetMetaDataAnnotation(&template.ObjectMeta, key, value)
		}
	}
	setTimeLimit(template, job, job.Spec.RunPolicy.ActiveDeadlineSeconds)
	if policy := job.Spec.RunPolicy.SchedulingPolicy; policy != nil && policy.PriorityClass != "" {
		template.Spec.PriorityClassName = policy.PriorityClass
	}
	return *template
}

// setTimeLimit copies the time limit of a job to a template, because a query has no other field for it.
func setTimeLimit(template *corev1.PodTemplateSpec, job metav1.Object, deadline *int64) {
	if limit := bookkeeping.TimeLimit(job.GetAnnotations(), deadline); limit != "" {
		metav1.SetMetaDataAnnotation(&template.ObjectMeta, v1alpha1.TimeLimitAnnotation, limit)
	}
}

// Mistakes returns the mistakes in a job that the error of its what-if query reveals.
func Mistakes(err error) []string {
	if refused, ok := errors.AsType[*explainv1.Problem](err); ok && refused.Code == explainv1.UnknownPriorityClass {
		return []string{refused.Error()}
	}
	return nil
}
