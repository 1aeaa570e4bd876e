package source

import (
	"cmp"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	v1 "k8s.io/api/core/v1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/input/timespan"
	"muster.sh/muster/internal/job/bookkeeping"
	"muster.sh/muster/internal/kube/flavors"
	"muster.sh/muster/internal/spark/sparkconf"
	"muster.sh/muster/scheduler/gang"
)

// readAnnotations reads the settings that are common to all kinds of gangs from the annotations of the object that
// defines the gang.
func readAnnotations(annotations map[string]string, g *gang.Gang) error {
	var err error
	if g.Topology, err = topology(annotations); err != nil {
		return err
	}
	if g.BelowMinimum, err = belowMinimum(annotations); err != nil {
		return err
	}
	if g.Runtime, err = positiveTime(annotations, v1alpha1.RuntimeAnnotation); err != nil {
		return err
	}
	g.TimeLimit, _ = timespan.Parse(annotations[v1alpha1.TimeLimitAnnotation]) // The operators report an invalid value.
	if g.Application = annotations[v1alpha1.ApplicationAnnotation]; len(g.Application) > maxApplicationName {
		return fmt.Errorf("the annotation %s=%.64q… is longer than %d characters; choose a shorter name",
			v1alpha1.ApplicationAnnotation, g.Application, maxApplicationName)
	}
	if g.Flavors, err = flavors.Listed(annotations, v1alpha1.FlavorsAnnotation); err != nil {
		return err
	}
	if g.ElasticFlavors, err = flavors.Listed(annotations, v1alpha1.ElasticFlavorsAnnotation); err != nil {
		return err
	}
	g.Saved, _ = lastCheckpoint(annotations)
	if g.Movable, err = movable(annotations); err != nil {
		return err
	}
	g.NonPreemptible, err = nonPreemptible(annotations)
	return err
}

// maxApplicationName is the maximum length of an application name, the same as for object names. It is limited because
// the names are stored.
const maxApplicationName = 253

// timeLayouts are the accepted timestamp formats, in addition to Unix seconds. A time without a zone is in UTC.
var timeLayouts = []string{
	time.RFC3339, "2006-01-02T15:04:05Z0700", "2006-01-02T15:04:05", "2006-01-02 15:04:05Z07:00", "2006-01-02 15:04:05",
}

// minUnixTime is the earliest Unix time, in seconds, that is accepted as a checkpoint time. The value is a date in
// 2001.
const minUnixTime = 1e9

// lastCheckpoint parses the time of the last checkpoint, or returns a description of the problem. An invalid value does
// not prevent the gang from starting.
func lastCheckpoint(annotations map[string]string) (at time.Time, fault string) {
	text, ok := annotations[v1alpha1.LastCheckpointAnnotation]
	if !ok {
		return time.Time{}, ""
	}
	text = strings.TrimSpace(text)
	if seconds, err := strconv.ParseFloat(text, 64); err == nil && seconds > minUnixTime && seconds < math.MaxUint32 {
		return time.Unix(int64(seconds), 0).UTC(), ""
	}
	for _, form := range timeLayouts {
		if at, err := time.Parse(form, text); err == nil {
			return at.UTC(), ""
		}
	}
	return time.Time{}, fmt.Sprintf("annotation %s=%.64q is not a time; use a value such as 2030-01-01T12:00:00Z",
		v1alpha1.LastCheckpointAnnotation, text)
}

// settingsIgnored returns notes about the annotations of a gang or pod that have no effect.
func settingsIgnored(annotations map[string]string) []string {
	notes := append(bookkeeping.UnknownAnnotations(annotations), checkpointSignalNotes(annotations)...)
	if _, fault := lastCheckpoint(annotations); fault != "" {
		notes = append(notes, fault)
	}
	return notes
}

// positiveTime parses a positive duration from an annotation. It returns zero if the annotation is absent.
func positiveTime(annotations map[string]string, key string) (time.Duration, error) {
	text, ok := annotations[key]
	if !ok {
		return 0, nil
	}
	d, err := timespan.ParseOrZero(text)
	if err != nil || d == 0 {
		return 0, fmt.Errorf("the annotation %s=%.64q is not a duration; use a value such as 90s or 10m", key, text)
	}
	return d, nil
}

// readPod sets a gang's run time limit and application name from the pod that declares it.
func readPod(p *v1.Pod, g *gang.Gang) {
	if seconds := p.Spec.ActiveDeadlineSeconds; seconds != nil {
		if d := time.Duration(min(*seconds, int64(timespan.Forever/time.Second))) * time.Second; g.Runtime == 0 || d < g.Runtime {
			g.Runtime = d
		}
	}
	g.Application = cmp.Or(g.Application, p.Labels[sparkconf.LabelAppName])
}

// SettingsOf returns the settings that a pod declares for its gang.
func SettingsOf(p *v1.Pod) (g gang.Gang, err error) {
	err = readAnnotations(p.Annotations, &g)
	readPod(p, &g)
	return g, err
}

// belowMinimum reads the policy that applies when a running gang has fewer pods than its required minimum.
func belowMinimum(annotations map[string]string) (gang.BelowMinimum, error) {
	var b gang.BelowMinimum
	if text, ok := annotations[v1alpha1.BelowMinimumAnnotation]; ok {
		b.Policy = gang.Policy(text)
		switch b.Policy {
		case gang.Continue, gang.EvictAfterTimeout, gang.Evict:
		default:
			return b, fmt.Errorf("the annotation %s=%.64q is not known; set it to %s, %s or %s",
				v1alpha1.BelowMinimumAnnotation, text, gang.Continue, gang.EvictAfterTimeout, gang.Evict)
		}
	}
	var err error
	b.Timeout, err = positiveTime(annotations, v1alpha1.BelowMinimumTimeoutAnnotation)
	return b, err
}

// movable reads which members of a gang may be moved.
func movable(annotations map[string]string) (gang.Movable, error) {
	switch text, ok := annotations[v1alpha1.MovableAnnotation]; {
	case !ok:
		return gang.MovableElastic, nil
	case text == v1alpha1.MovableWhole:
		return gang.MovableWhole, nil
	case text == v1alpha1.MovableNot:
		return gang.MovableNone, nil
	default:
		return "", fmt.Errorf("the annotation %s=%.64q is neither %s nor %s; set it to one of them, or leave it out",
			v1alpha1.MovableAnnotation, text, v1alpha1.MovableWhole, v1alpha1.MovableNot)
	}
}

// nonPreemptible reads whether a gang requests to be non-preemptible.
func nonPreemptible(annotations map[string]string) (bool, error) {
	switch text, ok := annotations[v1alpha1.NonPreemptibleAnnotation]; {
	case !ok, text == "false":
		return false, nil
	case text == "true":
		return true, nil
	default:
		return false, fmt.Errorf("the annotation %s=%.64q is neither true nor false; set it to one of them, or leave it out",
			v1alpha1.NonPreemptibleAnnotation, text)
	}
}
