package gang

import (
	"fmt"
	"strings"
	"time"
)

// Undeclared explains that pods of a gang exist, but the object that defines the gang, such as a PodGroup, does not
// exist yet.
func Undeclared(id ID) Words {
	kind, namespace, name := id.Split()
	fix := "Create it, and install its CRD if necessary, or correct the group name in the pod template."
	switch {
	case strings.HasPrefix(kind, "spark"):
		kind, fix = "the driver of Spark application", ""
	case strings.HasSuffix(kind, "podgroup"), kind == "coscheduling":
		kind = "PodGroup"
	}
	return Words{Summary: fmt.Sprintf("waiting for %s %s in namespace %s, which declares the gang", kind, name, namespace), Fix: fix}
}

// Incomplete explains that some required pods of the gang have not been created yet. Some controllers create more pods
// only after the earlier pods run. Such a gang never starts, because its pods run only when all required pods exist.
func Incomplete(minimum, existing, missing int, owner Object) Words {
	w := Words{
		Summary:  fmt.Sprintf("waiting for pods to be created: %d start together", minimum),
		Evidence: []string{fmt.Sprintf("%s, %s.", Plural(existing, "exists", "exist"), Plural(missing, "is missing", "are missing"))},
	}
	command := fmt.Sprintf("kubectl describe %s %s -n %s", strings.ToLower(owner.Kind), owner.Name, owner.Namespace)
	switch owner.Kind {
	case "PodGroup":
		w.Fix = "Check the controller that creates the pods, such as a Job."
	case "ReplicaSet":
		w.Fix = fmt.Sprintf("Set replicas to at least %d, and use maxSurge: 100%%. For other causes, run %s", minimum, command)
	case "StatefulSet":
		w.Fix = "Set podManagementPolicy to Parallel. For other causes, run " + command
	case "Job":
		w.Fix = fmt.Sprintf("Check that parallelism is at least %d. A Job replaces lost pods after a delay. For details, run %s",
			minimum, command)
	default:
		w.Fix = "To find the cause, run " + command
	}
	return w
}

// Ended explains that all pods of a gang have ended, while its declaration still exists.
func Ended(minimum int) Words {
	return Words{Summary: "all pods have ended", Evidence: []string{fmt.Sprintf("If new pods are created, %d start together.", minimum)}}
}

// ClaimGate prefixes the name of a ResourceClaimTemplate, as the implicit gate of a pod whose claim does not exist yet. The
// name of a real gate has no space.
const ClaimGate = "ResourceClaimTemplate "

// Gated explains that scheduling gates block some of the gang's required pods. ungated is the number of pods without a
// gate.
func Gated(minimum, ungated int, gates []string) Words {
	if template, implicit := strings.CutPrefix(gates[0], ClaimGate); implicit {
		return Words{
			Summary: "waiting for a claim from ResourceClaimTemplate " + template,
			Fix:     "Check that the template exists in the namespace: kubectl get resourceclaimtemplates.",
		}
	}
	summary := "waiting for scheduling gate " + gates[0] + " to be removed"
	if len(gates) > 1 {
		summary = "waiting for scheduling gates to be removed: " + strings.Join(gates, ", ")
	}
	needed := Plural(minimum, "pod is needed", "pods start together")
	return Words{
		Summary:  summary,
		Evidence: []string{fmt.Sprintf("%s; %s.", needed, Plural(ungated, "has no gate", "have no gate"))},
		Fix:      "Check the controller that added the gate, or remove it from the pods' spec.schedulingGates.",
	}
}

// NeverCame explains that a tenant is in backoff, because the pods for which capacity was reserved were not created.
// times is the number of consecutive failures, and driver is the object that most recently failed to create its pods.
func NeverCame(namespace string, times int, until time.Time, driver Object) Words {
	w := Words{
		Summary:  fmt.Sprintf("can't start yet: pods expected in namespace %s never appeared", namespace),
		Evidence: []string{"Paused until " + Clock(until) + "."},
		Fix:      "See why they were not created.",
	}
	if times > 1 {
		w.Evidence = append([]string{fmt.Sprintf("%d times in a row.", times)}, w.Evidence...)
	}
	if driver.Kind == "Pod" {
		w.Fix = "See why the driver got no executors: kubectl logs " + driver.Name + " -n " + namespace
	}
	return w
}

// Clock formats a time of day in UTC.
func Clock(t time.Time) string { return t.UTC().Format("15:04 UTC") }

// ExactClock is like Clock, with seconds.
func ExactClock(t time.Time) string { return t.UTC().Format("15:04:05 UTC") }

// Duration formats a duration without trailing zero units, such as "1h" instead of "1h0m0s".
func Duration(d time.Duration) string {
	text := d.String()
	if strings.HasSuffix(text, "m0s") {
		text = strings.TrimSuffix(text, "0s")
	}
	if strings.HasSuffix(text, "h0m") {
		text = strings.TrimSuffix(text, "0m")
	}
	return text
}

// ToRun explains how many of a gang's required pods have reserved capacity but are not running yet. If wasWhole is
// true, the gang was running and is waiting for replacements of lost pods.
func ToRun(n int, wasWhole bool) Words {
	w := Words{Evidence: []string{Plural(n, "pod is still to run.", "pods are still to run.")}}
	if wasWhole {
		w.Summary = "running, with capacity reserved for pods that are to be replaced"
	}
	return w
}

// AtMaximum explains that a gang already runs the maximum number of members of a role.
func AtMaximum(most int, role string) Words {
	return Words{
		Summary: fmt.Sprintf("waiting for others to end: the job runs at most %s", Count(most, role)),
		Fix:     "To start sooner, raise its maximum.",
	}
}

// Lost explains how many pods a gang has lost, and by when the pods must be replaced. After that deadline, the gang is
// evicted.
func Lost(missing int, by time.Time, last Veto) Words {
	w := Words{Evidence: []string{Plural(missing, "is missing.", "are missing.")}}
	w.Fix = "The missing pods get the next capacity that suits them."
	if last.Reason != "" {
		w.Evidence = append(w.Evidence, "Last: "+last.String())
	}
	if !by.IsZero() {
		w.Fix += fmt.Sprintf(" All its pods are evicted at %s unless it regains its minimum: see muster.sh/below-minimum.", Clock(by))
	}
	return w
}

// MinimumRaised explains how many pods a gang is missing because its required number of pods was increased.
func MinimumRaised(missing int, last Veto) Words {
	w := Lost(missing, time.Time{}, last)
	w.Fix = "They are next in line for capacity, after any job with a promised start."
	return w
}

// Stopping explains why a gang is being evicted, and how many of its pods remain.
func Stopping(why string, bound int) Words {
	return Words{
		Summary: "stopping: " + why,
		Evidence: []string{Plural(bound, "pod is still terminating.", "pods are still terminating.") +
			" The job then returns to its queue, unless it fails."},
	}
}

// OnNotice explains that a gang will be evicted at the given time.
func OnNotice(why string, until time.Time) Words {
	return Words{
		Summary:  "stopping by " + ExactClock(until) + ": " + why,
		Evidence: []string{"The job can save its work until then. It returns to its queue if its controller restarts it."},
	}
}

// retried is the suggested fix when an object cannot be stored.
const retried = "Retried. Check Muster's CRDs and permissions."

// CantStop explains that a gang must be evicted, but evicting one of its pods failed with err. The argument why is the
// reason for the eviction. An empty pod argument means that the decision to evict could not be stored. If the time at
// is not zero, the pod will be deleted at that time.
func CantStop(why, pod, err string, at time.Time) Words {
	w := Words{Summary: "can't stop: this can't be stored", Evidence: []string{sentence(err), "It is to stop: " + why + "."}, Fix: retried}
	if pod != "" {
		w.Summary, w.Fix = fmt.Sprintf("can't stop: pod %s can't be evicted", pod), "Relax the disruption budget, or delete the pod."
		if !at.IsZero() {
			w.Fix += fmt.Sprintf(" Muster deletes it at %s.", Clock(at))
		}
	}
	return w
}
