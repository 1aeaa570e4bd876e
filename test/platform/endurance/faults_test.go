package endurance

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/kubectl/pkg/util/podutils"
)

// component is a Deployment or a DaemonSet of the chart. A DaemonSet has no replicas.
type component struct{ kind, namespace, name, label, replicas string }

func (s *site) components() (all []component) {
	const fields = `{.kind} {.metadata.namespace} {.metadata.name} {.spec.selector.matchLabels.app\.kubernetes\.io/component} 0{.spec.replicas}`
	for line := range strings.Lines(s.run(admin, "kubectl get deployments,daemonsets -A -l app.kubernetes.io/name=muster -o",
		`jsonpath={range .items[*]}`+fields+`{"\n"}{end}`)) {
		f := strings.Fields(line)
		all = append(all, component{f[0], f[1], f[2], f[3], f[4]})
	}
	return all
}

func (s *site) pods(c component) []corev1.Pod {
	list, err := s.cluster.Client().CoreV1().Pods(c.namespace).List(s.Context(), metav1.ListOptions{LabelSelector: "app.kubernetes.io/component=" + c.label})
	s.must(err)
	return slices.DeleteFunc(list.Items, func(p corev1.Pod) bool {
		return p.DeletionTimestamp != nil || p.Status.Phase == corev1.PodFailed || p.Status.Phase == corev1.PodSucceeded
	})
}

func (s *site) doctor() (string, error) { return s.try(admin, "muster doctor -o json") }

func (s *site) awaitHealth() {
	s.Helper()
	s.must(s.retry(func() error {
		_, err := s.doctor()
		return err
	}))
}

var anonymousMemory = regexp.MustCompile(`RssAnon:\s+(\d+)`)

// killPod sends SIGKILL to the processes of a pod's containers, and returns their memory in KiB.
func (s *site) killPod(pod *corev1.Pod) (memory int) {
	processes, _ := filepath.Glob("/proc/[0-9]*")
	for _, dir := range processes {
		mounts, _ := os.ReadFile(dir + "/mountinfo") // The process can end at any time.
		status, _ := os.ReadFile(dir + "/status")
		if used := anonymousMemory.FindSubmatch(status); used != nil && strings.Contains(string(mounts), "/pods/"+string(pod.UID)+"/etc-hosts /etc/hosts ") {
			pid, _ := strconv.Atoi(filepath.Base(dir))
			size, _ := strconv.Atoi(string(used[1]))
			if unix.Kill(pid, unix.SIGKILL) == nil {
				memory += size
			}
		}
	}
	if memory == 0 {
		s.Fatalf("%s has no process", pod.Name)
	}
	return memory
}

// kill kills all replicas of a component at once.
func (s *site) kill(c component) {
	s.run(admin, "kubectl rollout status --timeout=10m -n", c.namespace, c.kind, c.name)
	killed, memory, start := map[string]bool{}, 0, time.Now()
	for _, pod := range s.pods(c) {
		killed[pod.Status.ContainerStatuses[0].ContainerID], memory = true, max(memory, s.killPod(&pod))
	}
	s.must(s.retry(func() error {
		for _, pod := range s.pods(c) {
			if !podutils.IsPodReady(&pod) || killed[pod.Status.ContainerStatuses[0].ContainerID] {
				return fmt.Errorf("%s has not come back", pod.Name)
			}
		}
		return nil
	}))
	s.awaitHealth()
	s.Logf("%-26s used %3d MiB, and recovered in %3.0f s", c.name, memory>>10, time.Since(start).Seconds())
}

// holdDown removes the pods of a component until the doctor names it. The backlog takes their capacity meanwhile.
func (s *site) holdDown(c component) {
	down, up := `{"spec": {"replicas": 0}}`, `{"spec": {"replicas": `+c.replicas[1:]+`}}`
	if c.kind == "DaemonSet" {
		const selector = `{"spec": {"template": {"spec": {"nodeSelector": {"held": %s}}}}}`
		down, up = fmt.Sprintf(selector, `"down"`), fmt.Sprintf(selector, "null")
	}
	s.run(admin, "kubectl patch -n", c.namespace, c.kind, c.name, "-p", down)
	s.await(c.namespace+"/"+c.name+" ", s.doctor)
	s.run(admin, "kubectl patch -n", c.namespace, c.kind, c.name, "-p", up)
	s.run(admin, "kubectl rollout status --timeout=10m -n", c.namespace, c.kind, c.name)
}

func (s *site) drain() {
	s.run(admin, "kubectl drain node-1 --ignore-daemonsets --delete-emptydir-data --timeout=10m")
	s.awaitHealth()
	s.run(admin, "kubectl uncordon node-1")
}

func (s *site) fillVolume() {
	filler := filepath.Join(s.history, "filler")
	if err := os.WriteFile(filler, make([]byte, 256<<20), 0o600); !errors.Is(err, unix.ENOSPC) {
		s.Fatalf("the volume is not full: %v", err)
	}
	s.await("muster/muster-api-history is full", s.doctor)
	s.must(os.Remove(filler))
}

// upgrade replaces the pods of Muster's namespace.
func (s *site) upgrade() {
	s.must(s.cluster.UpgradePlatform(s.Context(), "--set-json", fmt.Sprintf(`extraEnv=[{"name": "UPGRADED", "value": %q}]`, time.Now())))
}
