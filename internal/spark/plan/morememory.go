package plan

import (
	"fmt"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/input/quantity"
	"muster.sh/muster/internal/spark/report"
	"muster.sh/muster/internal/spark/sparkconf"
)

// ParseMaxMemory returns the value of the annotation muster.sh/max-memory in MiB.
func ParseMaxMemory(text string) (int64, error) {
	const smallestPodMiB = 512
	size, _ := quantity.SparkSize(text)
	mebibytes, _ := sparkconf.NewReader(sparkconf.Properties{"size": size}, "").MemoryMiB("size")
	if mebibytes < smallestPodMiB {
		return 0, fmt.Errorf("%.40q is not the memory of a Spark pod; use a value such as 16g", text)
	}
	return mebibytes, nil
}

// applyRaisedMemory replaces the memory fields with the sizes that MoreMemory has chosen after earlier runs.
func (p *planner) applyRaisedMemory() {
	raised := report.Read(p.app).Memory
	for _, r := range []role{p.driver(), p.executor()} {
		if size, found := raised[r.name]; found {
			r.pod.Memory, r.pod.MemoryOverhead = new(fmt.Sprintf("%dm", size.HeapMiB)), new(fmt.Sprintf("%dm", size.OverheadMiB))
			r.pod.MemoryLimit = nil
			delete(p.app.Spec.SparkConf, "spark."+r.name+".memory")
			delete(p.app.Spec.SparkConf, "spark."+r.name+".memoryOverhead")
		}
	}
}

// noteSmallLimit warns if the annotation muster.sh/max-memory leaves no room for larger executors.
func (p *planner) noteSmallLimit() {
	limit, err := ParseMaxMemory(p.app.Annotations[v1alpha1.MaxMemoryAnnotation])
	if err != nil || report.Read(p.app).Raises > 0 {
		return
	}
	if size, err := p.executorMemoryMiB(""); err == nil && size >= limit {
		p.note("%s has no effect on executors, which already have %dm with their overhead", v1alpha1.MaxMemoryAnnotation, size)
	}
}

// MoreMemory returns the memory of a role for the run after an out-of-memory failure: twice as much, up to the
// application's limit. It returns false if the application has no limit, or has reached it.
func MoreMemory(app *v1beta2.SparkApplication, options Options, failure report.Failure) (report.PodMemory, bool) {
	limit, err := ParseMaxMemory(app.Annotations[v1alpha1.MaxMemoryAnnotation])
	if err != nil || !failure.Fault.IsMemory() {
		return report.PodMemory{}, false
	}
	p := newPlanner(app, NewSubmission(app), options)
	planned, err := p.make()
	if err != nil {
		return report.PodMemory{}, false
	}
	heap, _ := sparkconf.NewReader(p.settings.props, app.Spec.SparkVersion).MemoryMiB("spark." + failure.Role + ".memory")
	total, withoutOverhead := sparkContainer(&planned.Driver.Spec).Resources.Limits.Memory().Value()>>20, heap
	if failure.Role == sparkconf.RoleExecutor {
		total, _ = p.executorMemoryMiB("")
		withoutOverhead, _ = p.executorMemoryMiB("0")
	}
	overhead, extra, extraHeap := total-withoutOverhead, min(total, limit-total), int64(0)
	if extra <= 0 || heap <= 0 {
		return report.PodMemory{}, false
	}
	if failure.Fault == report.OutOfHeap { // A larger heap needs a larger overhead too.
		extraHeap = extra * heap / (heap + overhead)
	}
	return report.PodMemory{HeapMiB: heap + extraHeap, OverheadMiB: overhead + extra - extraHeap}, true
}
