package v1alpha1

import (
	"fmt"
	"slices"
	"strings"

	"muster.sh/muster/internal/input/spelling"
)

// Prefix is the prefix of Muster's labels and annotations.
const Prefix = "muster.sh/"

// annotations lists every annotation that users or Muster can set.
var annotations = []string{
	AfterAnnotation, AfterFailureAnnotation, AfterStateAnnotation, ApplicationAnnotation, BelowMinimumAnnotation,
	BelowMinimumTimeoutAnnotation, CancelledByAnnotation, CauseAnnotation, ConnectGenerationAnnotation,
	ElasticFlavorsAnnotation, FlavorsAnnotation, QueueNoticeAnnotation, EvictAtAnnotation, CheckpointSignalAnnotation,
	ExposedGenerationAnnotation, GangLabel, GangMembersAnnotation, IdempotencyKeyAnnotation, IdleTimeoutAnnotation,
	IgnoredFieldsAnnotation, InfrastructureRetriesAnnotation, KernelHeldAnnotation, KernelNotebookAnnotation,
	LastCheckpointAnnotation, LastUsedAnnotation, LockedAnnotation, LossesAnnotation, MaxMemoryAnnotation, MaxWaitAnnotation,
	MinExecutorsAnnotation, MovableAnnotation, NonPreemptibleAnnotation, NotifyStateAnnotation, NotifyURLAnnotation,
	PreferredTopologyAnnotation, ProgressAnnotation, QueueMaxExpectedAnnotation, QueueMaxNonPreemptibleAnnotation,
	QueueMaxPriorityAnnotation, QueueMaxRuntimeAnnotation, QueueNamespacesAnnotation, RequestDigestAnnotation,
	RequiredTopologyAnnotation, RestartsAnnotation, RetryOfAnnotation, RuntimeAnnotation, StartTimeoutAnnotation,
	SubmittedByAnnotation, SucceededAnnotation, SucceededIndexesAnnotation, SuspendAnnotation, TimeLimitAnnotation,
	TimeLimitStateAnnotation, UnreadableAnnotation, QueueClassAnnotation, QueueLentCapacityAnnotation, SysctlsAnnotation,
	StartTogetherAnnotation, QueueMaxRunningAnnotation, QueueMaxPerUserAnnotation, QueueUserTurnsAnnotation,
	QueueUsageHalfLifeAnnotation, QueueBudgetAnnotation, QueueIdleGPUTimeoutAnnotation, QueueIdleGPUActionAnnotation,
}

// OfRuns lists the annotations that a schedule copies to each job that it creates.
var OfRuns = []string{
	AfterAnnotation, AfterFailureAnnotation, InfrastructureRetriesAnnotation, MaxWaitAnnotation, NotifyURLAnnotation,
	StartTimeoutAnnotation, TimeLimitAnnotation, MaxMemoryAnnotation,
}

// toolPrefixes are the annotation prefixes of Muster's simulator and benchmarks.
var toolPrefixes = []string{Prefix + "simulated", Prefix + "benchmark-"}

// Annotations returns the sorted names of all Muster annotations.
func Annotations() []string { return slices.Sorted(slices.Values(annotations)) }

// maxUnknown is the maximum number of unknown annotations that are reported individually. The rest are only counted.
const maxUnknown = 4

// UnknownAnnotations returns a warning for each unknown annotation with the muster.sh/ prefix, sorted by name. A
// warning suggests a similar known name if there is one.
func UnknownAnnotations(given map[string]string) []string {
	var unknown, out []string
	for key := range given {
		if strings.HasPrefix(key, Prefix) && !slices.Contains(annotations, key) &&
			!slices.ContainsFunc(toolPrefixes, func(f string) bool { return strings.HasPrefix(key, f) }) {
			unknown = append(unknown, key)
		}
	}
	slices.Sort(unknown)
	for _, key := range unknown[:min(len(unknown), maxUnknown)] {
		// Up to a third of the characters after the prefix may differ.
		switch suggestion := spelling.Nearest(Annotations(), key, (len(key)-len(Prefix))/3); {
		case key == QueueLabel, key == ClassLabel, key == LentCapacityLabel:
			out = append(out, fmt.Sprintf("%s is a label, not an annotation; move it to metadata.labels", key))
		case suggestion != "":
			out = append(out, fmt.Sprintf("annotation %.100s doesn't exist; did you mean %s?", key, suggestion))
		default:
			out = append(out, fmt.Sprintf("annotation %.100s doesn't exist; remove it", key))
		}
	}
	if more := len(unknown) - maxUnknown; more > 0 {
		out = append(out, fmt.Sprintf("%d more annotations that begin with %s don't exist", more, Prefix))
	}
	return out
}
