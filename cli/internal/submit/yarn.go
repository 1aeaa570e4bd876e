package submit

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"muster.sh/muster/internal/spark/sparkspec"
)

// yarnNames maps settings for YARN to their equivalents on Kubernetes.
var yarnNames = map[string]string{
	"spark.yarn.driver.memoryOverhead": "spark.driver.memoryOverhead", "spark.yarn.executor.memoryOverhead": "spark.executor.memoryOverhead",
	"spark.shuffle.service.enabled": "spark.dynamicAllocation.shuffleTracking.enabled",
}

// translateYARN replaces the settings for YARN that have an equivalent. The planner warns about the other settings.
func (f *sparkFlags) translateYARN(conf map[string]string) {
	if f.set.Changed("master") {
		delete(conf, "spark.master")
	}
	lists := map[string]*[]string{"jars": &f.jars, "files": &f.files, "pyFiles": &f.pyFiles, "archives": &f.archives}
	for _, key := range slices.Sorted(maps.Keys(conf)) {
		value, to := conf[key], yarnNames[key]
		if variable, found := strings.CutPrefix(key, "spark.yarn.appMasterEnv."); found {
			to = "spark.kubernetes.driverEnv." + variable
		}
		attempts, _ := strconv.Atoi(value)
		switch list := lists[strings.TrimPrefix(key, "spark.yarn.dist.")]; {
		case key == "spark.shuffle.service.enabled" && !strings.EqualFold(value, "true"):
			continue
		case to != "":
			conf[to] = cmp.Or(conf[to], value)
		case !f.set.Changed("master"): // Existing properties files can name queues and files that do not exist here.
			continue
		case list != nil:
			*list, to = append(*list, strings.Split(value, ",")...), "a dependency"
		case key == "spark.yarn.queue" && f.queue == "":
			f.queue, to = value, "--queue"
		case key == "spark.yarn.maxAppAttempts" && attempts > 0 && f.restart == "" && !f.set.Changed("retries") &&
			f.set.Set("retries", strconv.Itoa(attempts-1)) == nil:
			to = "--retries " + strconv.Itoa(attempts-1)
		default:
			continue
		}
		delete(conf, key)
		f.warnf("%s was taken as %s", key, to)
	}
	if last, isPath := sparkspec.QueueOfPath(f.queue); isPath && f.set.Changed("master") {
		f.warnf("queue %s was taken as %s", f.queue, last)
		f.queue = last
	}
	if master, _ := f.set.GetString("master"); master == "yarn" && f.queue == "default" {
		f.queue = ""
		f.warnf("YARN's queue default was taken as the namespace's queue")
	}
}
