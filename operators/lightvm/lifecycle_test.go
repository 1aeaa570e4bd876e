package lightvm

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/events"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/client/interceptor"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/dev/fakeclient"
	"muster.sh/muster/internal/vm/vmpod"
	"muster.sh/muster/internal/vm/vmspec"
)

// settings are the parts of a VM's spec that the operations change. An image or a script works if it starts with "good".
type settings struct {
	image, script string
	cpus          int64
	budget        bool
}

// model predicts a VM's state from the rules in the guide. It shares no code with the operator.
type model struct {
	settings
	phase  v1alpha1.LightVMPhase
	script v1alpha1.FirstStartState
	// held is true if a user has stopped the VM, and pods counts the pods that the VM has needed.
	held bool
	pods int
}

func (m *model) start() {
	m.pods++
	if m.phase, m.held = v1alpha1.LightVMFailed, false; strings.HasPrefix(m.image, "good") {
		m.phase = v1alpha1.LightVMRunning
		m.boot()
	}
}

func (m *model) boot() {
	if m.script == v1alpha1.FirstStartSucceeded || strings.HasPrefix(m.settings.script, "good") {
		m.script = v1alpha1.FirstStartSucceeded
	} else {
		m.script = v1alpha1.FirstStartFailed
	}
}

func (m *model) edit(next settings) {
	changed := next != m.settings
	if m.settings = next; changed && m.phase == v1alpha1.LightVMFailed && !m.held {
		m.start()
	}
}

// simulation is a fake API server with one VM, and a node that runs the VM's pod.
type simulation struct {
	*rig
	server client.WithWatch
	// writesLeft is the number of writes before the operator crashes. It is negative if no crash is planned.
	writesLeft, writes int
	pods, boots        int
	scriptDone         bool
	console            string
}

func newSimulation(t *testing.T, first settings) *simulation {
	t.Helper()
	w, scheme := &simulation{writesLeft: -1}, newScheme(t)
	vm := &v1alpha1.LightVM{ObjectMeta: metav1.ObjectMeta{Namespace: "team", Name: "t1", UID: "u", Generation: 1}}
	first.applyTo(&vm.Spec)
	w.server = fakeclient.Builder(scheme).WithObjects(vm).WithStatusSubresource(vm).
		WithInterceptorFuncs(interceptor.Funcs{Patch: patchWithGeneration}).Build()
	w.rig = &rig{T: t}
	w.restartOperator()
	return w
}

func (s settings) applyTo(spec *v1alpha1.LightVMSpec) {
	spec.Image, spec.FirstStart, spec.DisruptionBudget = s.image, s.script, s.budget
	spec.Resources.Limits = corev1.ResourceList{corev1.ResourceCPU: *resource.NewQuantity(s.cpus, resource.DecimalSI)}
}

// patchWithGeneration increments the generation of a VM whose spec changes, as the API server does.
func patchWithGeneration(ctx context.Context, c client.WithWatch, o client.Object, patch client.Patch, _ ...client.PatchOption) error {
	vm, isVM := o.(*v1alpha1.LightVM)
	if !isVM {
		return c.Patch(ctx, o, patch)
	}
	old := &v1alpha1.LightVM{}
	if err := errors.Join(c.Get(ctx, request.NamespacedName, old), c.Patch(ctx, vm, patch)); err != nil ||
		equality.Semantic.DeepEqual(old.Spec, vm.Spec) {
		return err
	}
	vm.Generation++
	return c.Update(ctx, vm)
}

func (w *simulation) restartOperator() {
	write := func(do func() error) error {
		if w.writesLeft == 0 {
			return errCrash
		}
		w.writesLeft--
		w.writes++
		return do()
	}
	w.Reconciler = &Reconciler{
		Live: w.server, Events: &events.FakeRecorder{},
		Console: func(context.Context, *corev1.Pod) (string, error) { return w.console, nil },
		Client: interceptor.NewClient(w.server, interceptor.Funcs{
			Create: func(ctx context.Context, c client.WithWatch, o client.Object, _ ...client.CreateOption) error {
				return write(func() error {
					switch o := o.(type) {
					case *corev1.Pod:
						w.pods++
					case *corev1.Service:
						o.Spec.Ports[0].Protocol = corev1.ProtocolTCP // as the API server does
					}
					return c.Create(ctx, o)
				})
			},
			Delete: func(ctx context.Context, c client.WithWatch, o client.Object, _ ...client.DeleteOption) error {
				return write(func() error { return c.Delete(ctx, o) })
			},
			Patch: func(ctx context.Context, c client.WithWatch, o client.Object, p client.Patch, _ ...client.PatchOption) error {
				return write(func() error { return c.Patch(ctx, o, p) })
			},
			SubResourcePatch: func(
				ctx context.Context, c client.Client, _ string, o client.Object, p client.Patch, _ ...client.SubResourcePatchOption,
			) error {
				return write(func() error { return c.Patch(ctx, o, p) })
			},
			SubResourceUpdate: func(ctx context.Context, c client.Client, _ string, o client.Object, _ ...client.SubResourceUpdateOption) error {
				return write(func() error { return c.Status().Update(ctx, o) })
			},
		}),
	}
}

func (w *simulation) must(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

func (w *simulation) vm() *v1alpha1.LightVM {
	vm := &v1alpha1.LightVM{}
	w.must(w.server.Get(w.Context(), request.NamespacedName, vm))
	return vm
}

// pod returns the VM's pod, or nil.
func (w *simulation) pod() *corev1.Pod {
	if pod := (&corev1.Pod{}); w.has(pod, "t1-vm") {
		return pod
	}
	return nil
}

func (w *simulation) edit(next settings) {
	vm := w.vm()
	old := vm.DeepCopy()
	next.applyTo(&vm.Spec)
	w.must(w.server.Patch(w.Context(), vm, client.MergeFrom(old)))
}

func (w *simulation) setStopped(stopped bool) {
	w.must(vmspec.Client{Objects: w.server}.SetStopped(w.Context(), w.vm(), stopped))
}

func (w *simulation) setContainer(pod *corev1.Pod, phase corev1.PodPhase, state corev1.ContainerState) {
	pod.Spec.NodeName = "n1"
	w.must(w.server.Update(w.Context(), pod))
	pod.Status.Phase = phase
	pod.Status.ContainerStatuses = []corev1.ContainerStatus{{Name: vmpod.Container, State: state, Ready: state.Running != nil}}
	w.must(w.server.Status().Update(w.Context(), pod))
}

// boot starts the container of a pod, and runs the script that the pod has now.
func (w *simulation) boot(pod *corev1.Pod) {
	if !strings.HasPrefix(pod.Spec.Containers[0].Image, "good") {
		w.setContainer(pod, corev1.PodFailed, corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{
			ExitCode: 128, Reason: "StartError", Message: "runc failed", StartedAt: metav1.Unix(0, 0), FinishedAt: metav1.Now(),
		}})
		return
	}
	w.boots++
	w.scriptDone = w.scriptDone || strings.HasPrefix(pod.Annotations["lightvm.muster.sh/first-start"], "good")
	if w.console = vmpod.FormatReport(vmpod.ScriptFailed, "exit code 1"); w.scriptDone {
		w.console = vmpod.FormatReport(vmpod.ScriptSucceeded, "")
	}
	started := metav1.NewTime(time.Date(2020, 1, 1, w.boots, 0, 0, 0, time.UTC))
	w.setContainer(pod, corev1.PodRunning, corev1.ContainerState{Running: &corev1.ContainerStateRunning{StartedAt: started}})
}

// run lets the operator and the node work until nothing changes, or until the node has started the given number of pods.
func (w *simulation) run(starts int) {
	for range 20 {
		before := w.writes
		if _, err := w.Reconcile(w.Context(), request); errors.Is(err, errCrash) {
			w.writesLeft = -1
			w.restartOperator()
			continue
		} else if err != nil {
			w.Fatal(err)
		}
		if pod := w.pod(); pod != nil && pod.Status.Phase == "" {
			w.boot(pod)
			if starts--; starts == 0 {
				return
			}
		} else if w.writes == before {
			return
		}
	}
	w.Fatalf("the VM never stops changing: %+v", w.vm().Status)
}

// operate applies one random operation to the simulation and to the model, and returns its name.
func (w *simulation) operate(m *model, random *rand.Rand) string {
	next, running := m.settings, m.phase == v1alpha1.LightVMRunning
	pick := func(values ...string) string { return values[random.IntN(len(values))] }
	operation := pick("image", "image", "script", "resize", "budget", "stop", "start", "start", "evict", "reboot", "power off", "early fix")
	switch {
	case operation == "image":
		next.image = pick("good:1", "good:2", "bad:1", "bad:2")
	case operation == "script":
		next.script = pick("good", "bad 1", "bad 2")
	case operation == "resize":
		next.cpus = 1 + random.Int64N(4)
	case operation == "budget":
		next.budget = !next.budget
	case operation == "stop":
		w.setStopped(true)
		if m.held = true; running {
			m.phase = v1alpha1.LightVMStopped
		}
	case operation == "start":
		if w.setStopped(false); !running {
			m.start()
		}
	case operation == "evict" && running:
		if !w.has(&policyv1.PodDisruptionBudget{}, "t1-vm") {
			w.must(w.server.Delete(w.Context(), w.pod()))
		}
		if !m.budget {
			m.start()
		}
	case operation == "reboot" && running:
		w.boot(w.pod())
		m.boot()
	case operation == "power off" && running:
		w.setContainer(w.pod(), corev1.PodFailed, corev1.ContainerState{Terminated: &corev1.ContainerStateTerminated{ExitCode: 130}})
		m.phase, m.held = v1alpha1.LightVMStopped, true
	case operation == "early fix" && !running && strings.HasPrefix(m.image, "bad"): // before the operator sees the failure
		w.setStopped(false)
		w.run(1)
		m.start()
		next.image = "good:1"
	}
	w.edit(next)
	m.edit(next)
	return fmt.Sprintf("%s %+v", operation, next)
}

// violation returns the first invariant that does not hold, or "".
func (w *simulation) violation(m *model) string {
	vm, pod, running := w.vm(), w.pod(), m.phase == v1alpha1.LightVMRunning
	switch s := vm.Status; {
	case s.Phase != m.phase || vm.Spec.Stopped == running || s.ObservedGeneration != vm.Generation:
		return "the phase is wrong or outdated"
	case (pod != nil) != running:
		return "only a running VM has a pod"
	case w.pods != m.pods:
		return fmt.Sprintf("each start needs one pod, but %d were created", w.pods)
	case m.phase == v1alpha1.LightVMFailed && !strings.Contains(s.Message, "runc failed"):
		return "a failed VM reports the reason"
	case s.FirstStart.State != m.script:
		return "the status has the result of the last script"
	case running && (m.script == v1alpha1.FirstStartFailed) != strings.Contains(s.Message, "first-start script failed"):
		return "the message reports only a script that has failed"
	case running && pod.Spec.Containers[0].Resources.Limits.Cpu().Value() != m.cpus:
		return "a running VM has the requested size"
	case w.has(&policyv1.PodDisruptionBudget{}, "t1-vm") != (running && m.budget):
		return "only a running VM that requests a budget has one"
	case !w.has(&corev1.PersistentVolumeClaim{}, "t1-disk"):
		return "the disk is kept"
	}
	return ""
}

func TestRandomOperationsFollowTheModel(t *testing.T) {
	for seed := range uint64(10) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 0))
			m := &model{settings: settings{image: []string{"good:1", "bad:1"}[seed%2], script: "bad 1", cpus: 1}}
			w, history := newSimulation(t, m.settings), []string{"create"}
			m.start()
			for range 40 {
				if w.writesLeft = -1; random.IntN(2) == 0 {
					w.writesLeft = random.IntN(8)
					history = append(history, fmt.Sprintf("restart the operator after %d writes", w.writesLeft))
				}
				w.run(-1)
				if violation := w.violation(m); violation != "" {
					t.Fatalf("%s\nmodel: %+v\nstatus: %+v\n%s", violation, *m, w.vm().Status, strings.Join(history, "\n"))
				}
				history = append(history, w.operate(m, random))
			}
		})
	}
}
