// Package colocationguest tests workload classes and disk quotas in an emulated machine, which has cgroup v2
// controllers and an XFS partition with project quotas.
package colocationguest

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/sets"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/utils/ptr"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/dev/localcluster"
	"muster.sh/muster/internal/dev/localcluster/guest"
	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/test/testcluster"
)

const (
	nodeName = "guest"
	mib      = 1 << 20
	// writeLimit is the write rate of a batch pod, in bytes per second.
	writeLimit = 2 * mib
	// stepTimeout limits each wait, so that the other subtests still run after a failure.
	stepTimeout = 5 * time.Minute
)

// fixture is a cluster whose only node is a guest.
type fixture struct {
	*testcluster.Cluster
	ctx context.Context
}

// start starts the cluster. The guest imports the archive that image returns.
func start(t *testing.T, spec testcluster.Spec, image func(context.Context) (string, error)) *fixture {
	t.Helper()
	if os.Getenv("MUSTER_EMULATE") == "" {
		slowtest.SkipBecause(t, "emulation takes minutes: run make suite NAME=colocation, or set $MUSTER_EMULATE=1")
	}
	if missing := localcluster.MissingForGuests(t.Context()); len(missing) > 0 {
		t.Skip(missing)
	}
	archive, err := image(t.Context())
	must(t, err)
	spec.Scheduler, spec.Colocation, spec.Timeout = testcluster.Muster, true, 25*time.Minute
	ctx, c := testcluster.Start(t, spec)
	// The daemons can keep one CPU busy, and a batch pod needs idle CPU time.
	must(t, c.StartGuest(ctx, localcluster.GuestSpec{
		Name: nodeName, Images: []string{archive}, Hardware: guest.Hardware{NUMANodes: 1, CPUs: 2, MemoryMiB: 3072, DiskMiB: 2048},
	}))
	return &fixture{c, ctx}
}

// startAgent starts the colocation agent. It binds the agent's pod, because the cluster has no default scheduler.
func (f *fixture) startAgent(t *testing.T) {
	t.Helper()
	must(t, f.StartColocation(f.ctx, fmt.Sprint("--batch-write-bytes-per-second=", writeLimit)))
	must(t, f.Pods.Await(f.ctx, "the agent has a pod", func(pods []*corev1.Pod) bool { return slices.ContainsFunc(pods, isAgent) }))
	pod := f.Pods.List(isAgent)[0]
	binding := &corev1.Binding{ObjectMeta: metav1.ObjectMeta{Name: pod.Name}, Target: corev1.ObjectReference{Name: nodeName}}
	must(t, f.Client().CoreV1().Pods(pod.Namespace).Bind(f.ctx, binding, metav1.CreateOptions{}))
	f.awaitReport(t, "it counts the agent's pod", func(state *v1alpha1.ColocationState) bool { return len(state.Pods) > 0 })
}

func isAgent(pod *corev1.Pod) bool { return pod.Namespace != testcluster.Namespace }

// awaitReport waits until the agent's report satisfies a condition.
func (f *fixture) awaitReport(t *testing.T, what string, holds func(*v1alpha1.ColocationState) bool) {
	t.Helper()
	ctx, cancel := context.WithTimeout(f.ctx, stepTimeout)
	defer cancel()
	must(t, f.AwaitGlobal(ctx, v1alpha1.ColocationStateResource, nodeName, what, func(u *unstructured.Unstructured) bool {
		state := &v1alpha1.ColocationState{}
		must(t, runtime.DefaultUnstructuredConverter.FromUnstructured(u.Object, state))
		return holds(state)
	}))
}

// awaitProblems waits until the agent reports problems for exactly these settings.
func (f *fixture) awaitProblems(t *testing.T, settings ...string) {
	t.Helper()
	f.awaitReport(t, fmt.Sprint("its problems are ", settings), func(state *v1alpha1.ColocationState) bool {
		got := sets.New[string]()
		for _, problem := range state.Problems {
			got.Insert(problem.Setting)
		}
		return got.Equal(sets.New(settings...))
	})
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func size(cpu, memory string) corev1.ResourceList {
	return corev1.ResourceList{corev1.ResourceCPU: resource.MustParse(cpu), corev1.ResourceMemory: resource.MustParse(memory)}
}

// shellPod returns an idle pod that has a shell, and an emptyDir at /scratch.
func (f *fixture) shellPod(name string, labels map[string]string) *corev1.Pod {
	pod := f.Pod(name, 0, 0)
	pod.Labels, pod.Spec.TerminationGracePeriodSeconds = labels, ptr.To[int64](1)
	main := &pod.Spec.Containers[0]
	main.Image, main.Command, main.Resources.Requests = localcluster.ShellImageName, []string{"sleep", "inf"}, size("100m", "64Mi")
	mount(pod, "scratch", corev1.VolumeSource{EmptyDir: &corev1.EmptyDirVolumeSource{}})
	return pod
}

// mount adds a volume at /NAME.
func mount(pod *corev1.Pod, name string, source corev1.VolumeSource) {
	pod.Spec.Volumes = append(pod.Spec.Volumes, corev1.Volume{Name: name, VolumeSource: source})
	main := &pod.Spec.Containers[0]
	main.VolumeMounts = append(main.VolumeMounts, corev1.VolumeMount{Name: name, MountPath: "/" + name})
}

// awaitPod waits until a pod is ready and returns the pod.
func (f *fixture) awaitPod(t *testing.T, name string) *corev1.Pod {
	t.Helper()
	ctx, cancel := context.WithTimeout(f.ctx, stepTimeout)
	defer cancel()
	pod := &corev1.Pod{}
	err := f.Pods.Await(ctx, name+" is ready", func(pods []*corev1.Pod) bool {
		for _, p := range pods {
			if p.Name == name {
				pod = p
			}
		}
		return testcluster.Ended(pod) || len(pod.Status.ContainerStatuses) > 0 && pod.Status.ContainerStatuses[0].Ready
	})
	if err != nil || testcluster.Ended(pod) {
		t.Fatalf("%s is not ready (%v): %v", name, err, &pod.Status)
	}
	return pod
}

// run runs a script in a pod and returns its output. Every command must succeed.
func (f *fixture) run(t *testing.T, pod *corev1.Pod, script string) string {
	t.Helper()
	output, err := f.ExecInGuest(f.ctx, pod, "sh", "-ec", script)
	if err != nil {
		t.Fatalf("%s: %s: %v: %s", pod.Name, script, err, output)
	}
	return strings.TrimSpace(output)
}

// number runs a script that prints a number.
func (f *fixture) number(t *testing.T, pod *corev1.Pod, script string) float64 {
	t.Helper()
	n, err := strconv.ParseFloat(f.run(t, pod, script), 64)
	must(t, err)
	return n
}

// awaitOutput waits until a script prints want. Cgroup settings cannot be watched.
func (f *fixture) awaitOutput(t *testing.T, pod *corev1.Pod, script, want string) {
	t.Helper()
	var got string
	err := wait.PollUntilContextTimeout(f.ctx, 2*time.Second, stepTimeout, true, func(context.Context) (bool, error) {
		got = f.run(t, pod, script)
		return got == want, nil
	})
	if err != nil {
		t.Fatalf("%s: %s prints %q, want %q", pod.Name, script, got, want)
	}
}

const noSpace = "No space left on device"

// fill writes a file until the write fails with ENOSPC, which must happen within 10 % below the limit.
func (f *fixture) fill(t *testing.T, pod *corev1.Pod, file string, limitMiB int) {
	t.Helper()
	output := f.run(t, pod, fmt.Sprintf("dd if=/dev/zero of=%s bs=64k count=%d 2>&1 || true; stat -c %%s %[1]s", file, 16*limitMiB))
	bytes, err := strconv.ParseFloat(output[strings.LastIndex(output, "\n")+1:], 64)
	must(t, err)
	percent := 100 * bytes / mib / float64(limitMiB)
	t.Logf("%s holds %.1f %% of the limit of %d MiB", file, percent, limitMiB)
	if !strings.Contains(output, noSpace) || percent < 90 || percent > 95 {
		t.Errorf("want ENOSPC at 90 to 95 %% of the limit: %s", output)
	}
}
