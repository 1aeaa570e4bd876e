package jobview

import (
	"iter"
	"slices"
	"strconv"
	"strings"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"
)

// Indexes is the progress of an indexed Job.
type Indexes struct {
	Total, Succeeded, Failed, Running int
	// SucceededOnes and FailedOnes list the succeeded and failed indexes, such as 1,3-5.
	SucceededOnes, FailedOnes string
}

// Waiting returns the number of indexes that have not started or are waiting for a retry.
func (x *Indexes) Waiting() int { return max(0, x.Total-x.Succeeded-x.Failed-x.Running) }

// IndexesOf returns the progress of an indexed Job, or nil if the Job is not indexed.
func IndexesOf(job *batchv1.Job) *Indexes {
	if ptr.Deref(job.Spec.CompletionMode, "") != batchv1.IndexedCompletion {
		return nil
	}
	failed := ptr.Deref(job.Status.FailedIndexes, "")
	return &Indexes{
		Total: int(ptr.Deref(job.Spec.Completions, 0)), Succeeded: CountIndexes(job.Status.CompletedIndexes), Failed: CountIndexes(failed),
		Running: int(ptr.Deref(job.Status.Ready, 0)), SucceededOnes: job.Status.CompletedIndexes, FailedOnes: failed,
	}
}

// countAsFailed moves some indexes from the succeeded to the failed indexes.
func (x *Indexes) countAsFailed(indexes []int) {
	var succeeded, failed [][2]int
	for first, last := range indexRanges(x.FailedOnes) {
		failed = append(failed, [2]int{first, last})
	}
	slices.Sort(indexes)
	for first, last := range indexRanges(x.SucceededOnes) {
		for _, i := range indexes {
			if first <= i && i <= last {
				succeeded, failed, first = append(succeeded, [2]int{first, i - 1}), append(failed, [2]int{i, i}), i+1
			}
		}
		succeeded = append(succeeded, [2]int{first, last})
	}
	x.SucceededOnes, x.FailedOnes = formatIndexes(succeeded), formatIndexes(failed)
	x.Succeeded, x.Failed = CountIndexes(x.SucceededOnes), CountIndexes(x.FailedOnes)
}

// formatIndexes returns disjoint ranges in Kubernetes' format. It skips empty ranges.
func formatIndexes(ranges [][2]int) string {
	slices.SortFunc(ranges, func(a, b [2]int) int { return a[0] - b[0] })
	var parts []string
	for _, r := range ranges {
		if r[0] == r[1] {
			parts = append(parts, strconv.Itoa(r[0]))
		} else if r[0] < r[1] {
			parts = append(parts, strconv.Itoa(r[0])+"-"+strconv.Itoa(r[1]))
		}
	}
	return strings.Join(parts, ",")
}

// CountIndexes returns the number of indexes in a list in Kubernetes' format, such as 1,3-5.
func CountIndexes(text string) (n int) {
	for first, last := range indexRanges(text) {
		n += last - first + 1
	}
	return n
}

// indexRanges yields the first and the last index of each part of a list.
func indexRanges(text string) iter.Seq2[int, int] {
	return func(yield func(int, int) bool) {
		for part := range strings.SplitSeq(text, ",") {
			from, to, _ := strings.Cut(part, "-")
			first, err := strconv.Atoi(from)
			last, _ := strconv.Atoi(to) // A single index has no end.
			if err == nil && !yield(first, max(first, last)) {
				return
			}
		}
	}
}

// DependsOn reports whether the success of a pod can count toward the success of the job. The success policy of a Job can name other
// indexes.
func (j *Job) DependsOn(pod *corev1.Pod) bool {
	return j.needs(pod.Annotations[batchv1.JobCompletionIndexAnnotation])
}

func (j *Job) needs(completionIndex string) bool {
	job, isJob := j.Object.(*batchv1.Job)
	index, err := strconv.Atoi(completionIndex)
	if !isJob || job.Spec.SuccessPolicy == nil || err != nil {
		return true
	}
	return slices.ContainsFunc(job.Spec.SuccessPolicy.Rules, func(rule batchv1.SuccessPolicyRule) bool {
		for first, last := range indexRanges(ptr.Deref(rule.SucceededIndexes, "")) {
			if first <= index && index <= last {
				return true
			}
		}
		return rule.SucceededIndexes == nil
	})
}
