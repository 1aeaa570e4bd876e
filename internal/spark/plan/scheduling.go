package plan

import (
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation/field"
	"volcano.sh/apis/pkg/apis/scheduling/v1beta1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/pod/gangmeta"
	"muster.sh/muster/internal/spark/sparkspec"
)

// batchSchedulers lists the schedulers that an application can request. Muster's scheduler is used in place of each of
// these schedulers, and gang-schedules the application without needing a PodGroup.
var batchSchedulers = []string{"muster", "volcano", "yunikorn", "kube-scheduler"}

// schedule sets the scheduler and the PriorityClass of the pods.
func (p *planner) schedule() {
	spec, path := &p.app.Spec, specPath.Child("batchScheduler")
	if name := text(spec.BatchScheduler); name != "" {
		if !slices.Contains(batchSchedulers, name) {
			p.errs = append(p.errs, field.NotSupported(path, name, batchSchedulers))
		}
		if p.options.SchedulerName != "" {
			name = p.options.SchedulerName
		}
		spec.Driver.SchedulerName, spec.Executor.SchedulerName = &name, &name
	} else if p.options.SchedulerName != "" && !p.namesScheduler() {
		p.settings.set(path, "spark.kubernetes.scheduler.name", p.options.SchedulerName)
	}
	options := spec.BatchSchedulerOptions
	if options == nil {
		return
	}
	for _, class := range []**string{&spec.Driver.PriorityClassName, &spec.Executor.PriorityClassName} {
		if text(*class) == "" {
			*class = options.PriorityClassName
		}
	}
	if len(options.Resources) > 0 {
		p.note("spec.batchSchedulerOptions.resources has no effect: the application's resources are computed from its driver and executors")
	}
}

// namesScheduler reports whether the user chose a scheduler for any of the pods.
func (p *planner) namesScheduler() bool {
	spec := &p.app.Spec
	for key := range spec.SparkConf {
		if strings.HasPrefix(key, "spark.kubernetes.") && strings.HasSuffix(key, "scheduler.name") {
			return true
		}
	}
	for _, template := range []*string{spec.Driver.SchedulerName, spec.Executor.SchedulerName} {
		if text(template) != "" {
			return true
		}
	}
	return spec.Driver.Template != nil && spec.Driver.Template.Spec.SchedulerName != "" ||
		spec.Executor.Template != nil && spec.Executor.Template.Spec.SchedulerName != ""
}

// queue charges the driver and the executors to spec.batchSchedulerOptions.queue, overriding any queue labels.
func (p *planner) queue() {
	options := p.app.Spec.BatchSchedulerOptions
	if options == nil || text(options.Queue) == "" {
		return
	}
	queue, path := *options.Queue, specPath.Child("batchSchedulerOptions", "queue")
	if _, last, isPath := sparkspec.YuniKornQueue(p.original); isPath && !p.options.QueueExists {
		queue = last
	}
	for _, r := range []role{p.driver(), p.executor()} {
		prefix := "spark.kubernetes." + r.name + "."
		p.settings.set(path, prefix+"label."+v1alpha1.QueueLabel, queue)
		p.settings.set(path, prefix+"annotation."+v1beta1.QueueNameAnnotationKey, queue)
	}
}

// flavors passes the flavors in the application's metadata on to the driver, unless the driver lists its own.
func (p *planner) flavors() {
	template := p.app.Spec.Driver.Template
	for _, key := range gangmeta.FlavorKeys {
		property := "spark.kubernetes.driver.annotation." + key
		hasOwn := p.settings.props[property] != "" || template != nil && template.Annotations[key] != ""
		if list := p.app.Annotations[key]; list != "" && !hasOwn {
			p.settings.set(field.NewPath("metadata", "annotations").Key(key), property, list)
		}
	}
}
