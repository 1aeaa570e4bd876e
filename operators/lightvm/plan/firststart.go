package plan

import (
	"fmt"
	"strings"
	"time"
	"unicode"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/pod/podtext"
	"muster.sh/muster/internal/vm/vmpod"
	"muster.sh/muster/operators/onepod/life"
)

// scriptAnnotation is the pod annotation that holds the current first-start script. The downward API copies it to a
// file, so that a reboot runs a corrected script. Pods of earlier releases lack the annotation, and report no result.
const scriptAnnotation = "lightvm.muster.sh/first-start"

// ConsoleLines is the number of lines at the end of a VM's console output that can contain the first-start report.
const ConsoleLines = 500

// withFirstStart passes a first-start script to a VM's pod.
func withFirstStart(pod *corev1.Pod, script string) {
	if script == "" {
		return
	}
	pod.Annotations[scriptAnnotation] = script
	// The binary of an earlier release, which a VM's image can supply, reads only the variable.
	c := &pod.Spec.Containers[0]
	c.Env = append(c.Env, corev1.EnvVar{Name: vmpod.FirstStart, Value: podtext.Literal(script)})
	for _, v := range pod.Spec.Volumes {
		if files := v.DownwardAPI; files != nil {
			files.Items = append(files.Items, corev1.DownwardAPIVolumeFile{
				Path: vmpod.ScriptFile, Mode: ptr.To[int32](0o400),
				FieldRef: &corev1.ObjectFieldSelector{FieldPath: "metadata.annotations['" + scriptAnnotation + "']"},
			})
		}
	}
}

// WithCurrentScript returns a copy of a pod with the first-start script from the VM's spec, or nil if the pod needs no
// change.
func WithCurrentScript(vm *v1alpha1.LightVM, pod *corev1.Pod) *corev1.Pod {
	if script, found := pod.Annotations[scriptAnnotation]; !found || script == vm.Spec.FirstStart {
		return nil
	}
	pod = pod.DeepCopy()
	metav1.SetMetaDataAnnotation(&pod.ObjectMeta, scriptAnnotation, vm.Spec.FirstStart)
	return pod
}

// firstStartAtBoot returns the first-start status of a VM that has just booted.
func firstStartAtBoot(pod *corev1.Pod) v1alpha1.LightVMFirstStart {
	if pod.Annotations[scriptAnnotation] == "" {
		return v1alpha1.LightVMFirstStart{}
	}
	return v1alpha1.LightVMFirstStart{State: v1alpha1.FirstStartUnknown}
}

// AwaitsFirstStart reports whether a VM runs and has not reported the result of its first-start script yet.
func (s *Step) AwaitsFirstStart() bool {
	state := s.Status.FirstStart.State
	return s.Status.Phase == v1alpha1.LightVMRunning && (state == v1alpha1.FirstStartRunning || state == v1alpha1.FirstStartUnknown)
}

// ReadFirstStart updates the first-start status from the end of a VM's console output, or from the error that prevented
// reading the output. It returns the delay until the next read, or zero if the result is final.
func (s *Step) ReadFirstStart(vm *v1alpha1.LightVM, console string, readErr error, now time.Time) time.Duration {
	status := &s.Status.FirstStart
	state, detail := vmpod.LastReport(console)
	switch {
	case state == vmpod.ScriptSucceeded:
		*status = v1alpha1.LightVMFirstStart{State: v1alpha1.FirstStartSucceeded}
	case state == vmpod.ScriptSkipped:
		*status = v1alpha1.LightVMFirstStart{
			State: v1alpha1.FirstStartSkipped, Message: "the first-start script runs only on a new disk, and this disk was used before",
		}
	case state == vmpod.ScriptFailed:
		*status = v1alpha1.LightVMFirstStart{State: v1alpha1.FirstStartFailed, Message: fmt.Sprintf(
			"the first-start script failed (%s); correct spec.firstStart, and run: muster vm reboot %s -n %s",
			printable(detail), vm.Name, vm.Namespace)}
		s.Event = life.Warning("LightVMFirstStartFailed", status.Message)
	// A script's output can push the report out of the lines that were read.
	case state == vmpod.ScriptRunning, status.State == v1alpha1.FirstStartRunning, strings.Count(console, "\n") >= ConsoleLines/2:
		*status = v1alpha1.LightVMFirstStart{State: v1alpha1.FirstStartRunning, Message: "the first-start script is running"}
	default:
		why := "the console output has no report"
		if readErr != nil {
			why = printable(readErr.Error())
		}
		if status.Message == "" { // Errors can differ at each attempt, and each status change causes another attempt.
			status.Message = fmt.Sprintf("the result of the first-start script is unknown (%s); in the VM, run: systemctl status "+
				"muster-first-start", why)
		}
	}
	if !s.AwaitsFirstStart() {
		return 0
	}
	return min(max(now.Sub(ptr.Deref(s.Status.StartedAt, metav1.Time{}).Time)/10, time.Second), time.Minute)
}

// ShowFirstStart copies the message of a running or failed first-start script to the status message, unless the VM has
// another message.
func (s *Step) ShowFirstStart() {
	script := s.Status.FirstStart
	if s.Status.Phase == v1alpha1.LightVMRunning && s.Status.Message == "" &&
		(script.State == v1alpha1.FirstStartRunning || script.State == v1alpha1.FirstStartFailed) {
		s.Status.Message = script.Message
	}
}

// printable shortens a text from a VM, and removes control characters.
func printable(text string) string {
	return fmt.Sprintf("%.300s", strings.Map(func(r rune) rune {
		if unicode.IsPrint(r) {
			return r
		}
		return -1
	}, text))
}
