package plan

import (
	"cmp"
	"fmt"
	"maps"
	"strconv"

	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/util/validation/field"

	"muster.sh/muster/internal/spark/sparkconf"
	"muster.sh/muster/internal/spark/submission"
)

const keyExecutorOverhead = "spark.executor.memoryOverhead"

// memoryLimit returns the memoryLimit of a role, if it is set.
func (p *planner) memoryLimit(r role) (limit resource.Quantity, found bool) {
	if text(r.pod.MemoryLimit) == "" {
		return limit, false
	}
	// Parse as the newest Spark release does, which also accepts Kubernetes quantities.
	conf := sparkconf.NewReader(sparkconf.Properties{"memoryLimit": *r.pod.MemoryLimit}, "")
	size, _ := conf.MemoryMiB("memoryLimit")
	if err := conf.Err(); err != nil {
		p.errs = append(p.errs, field.Invalid(r.path.Child("memoryLimit"), *r.pod.MemoryLimit, "is not a size; use a value such as 4g"))
		return limit, false
	}
	return *resource.NewQuantity(size<<20, resource.BinarySI), true
}

// executorMemoryLimit applies the executor's memoryLimit by raising its memory overhead, because Spark sets an
// executor's request and limit to the same value.
func (p *planner) executorMemoryLimit() {
	r := p.executor()
	limit, found := p.memoryLimit(r)
	if !found {
		return
	}
	request, _ := p.executorMemoryMiB("")
	without, err := p.executorMemoryMiB("0")
	if err != nil {
		return // The error is reported when the objects are built.
	}
	size := limit.Value() >> 20
	if size < request {
		p.errs = append(p.errs, field.Invalid(r.path.Child("memoryLimit"), *r.pod.MemoryLimit,
			fmt.Sprintf("is less than the request, %dMi; raise it, or lower memory or memoryOverhead", request)))
		return
	}
	if size > request {
		p.note("spec.executor.memoryLimit raises the request of executors as well, from %dMi to %dMi: Spark uses the same value for "+
			"request and limit", request, size)
	}
	p.settings.set(r.path.Child("memoryLimit"), keyExecutorOverhead, fmt.Sprintf("%dm", size-without))
}

// executorMemoryMiB returns the memory request of an executor. If the argument overhead is not empty, it replaces the
// memory overhead from the settings.
func (p *planner) executorMemoryMiB(overhead string) (int64, error) {
	props := maps.Clone(p.settings.props)
	if overhead != "" {
		props[keyExecutorOverhead] = overhead
	}
	conf := sparkconf.NewReader(props, p.app.Spec.SparkVersion)
	size := conf.ExecutorMemoryMiB(submission.Language(text(p.app.Spec.MainApplicationFile)))
	return size, conf.Err()
}

// noteSmallSizes warns about a heap or a number of cores with which no SparkContext can start.
func (p *planner) noteSmallSizes() {
	const minHeapMiB = 450 // 1.5 times the memory that Spark reserves for itself
	conf := sparkconf.NewReader(p.settings.props, p.app.Spec.SparkVersion)
	for _, key := range []string{"spark.driver.memory", "spark.executor.memory"} {
		if size, found := conf.MemoryMiB(key); found && conf.Err() == nil && size < minHeapMiB && len(conf.WithPrefix("spark.testing")) == 0 {
			p.plan.Doomed = fmt.Sprintf("%s is %dm, but Spark needs at least %dm", p.settings.origin[key], size, minHeapMiB)
			p.note("%s", p.plan.Doomed)
		}
	}
	perTask, _ := strconv.Atoi(p.settings.props["spark.task.cpus"])
	if cores, err := strconv.Atoi(cmp.Or(p.settings.props["spark.executor.cores"], "1")); err == nil && cores < perTask {
		p.plan.Doomed = fmt.Sprintf("spark.task.cpus is %d, but spark.executor.cores is only %d", perTask, cores)
		p.note("%s", p.plan.Doomed)
	}
}
