package install

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/wait"

	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/test/testcluster"
)

// Each gang fits immediately, next to Muster's own pods of both versions. The default scheduler places those pods, and
// it is unaware of capacity reserved for future gang members.
const (
	members = 2
	works   = "2s"
	pause   = 6 * time.Second // between two gangs

	longest = time.Hour // includes building the images of two versions on a busy machine
)

// TestGangsStayWholeWhileHelmUpgradesMuster upgrades from another version with the commands of docs/admin/upgrade.md, rolls
// back and upgrades again with --reuse-values while new gangs start. Then it enables each optional component.
// Long jobs keep their pods. The other version's source tree must have its binaries in bin.
func TestGangsStayWholeWhileHelmUpgradesMuster(t *testing.T) {
	other := os.Getenv("MUSTER_TEST_OTHER_SOURCE")
	if other == "" {
		slowtest.SkipBecause(t, "needs another version's source tree in MUSTER_TEST_OTHER_SOURCE: make suite NAME=upgrade makes one")
	}
	ctx := testcluster.Within(t, longest)
	c, u := onRealNodes(ctx, t)
	image := u.load(ctx, "this", append(programs(filepath.Dir(u.local)), filepath.Join(filepath.Dir(u.local), "muster-api")))
	u.load(ctx, "other", programs(filepath.Join(other, "bin"))[:2]) // An older version may have only the scheduler and the operators.
	u.must("install", "muster", filepath.Join(other, "charts/muster"), "--create-namespace", "--wait", "--values", u.valuesFile("other"))
	u.apply(work)
	u.awaitWork()
	lasting := u.uids()

	enough, created := make(chan struct{}), make(chan int)
	go func() { created <- streamGangs(ctx, t, c, enough) }()
	stop := sync.OnceValue(func() int { close(enough); return <-created })
	defer stop()
	u.upgradeAsDocumented(image)
	u.must("rollback", "muster", "1", "--wait")
	u.must("upgrade", "muster", today, "--reuse-values", "--set", "image.tag="+image, "--wait")
	u.kubectl("wait", "--for=condition=Available", "apiservice/v1alpha1.visibility.muster.sh", "--timeout=2m")
	u.requireAggregatedAPI()
	gangs := stop()
	t.Logf("%d gangs were created during the upgrades", gangs)
	if err := c.Pods.Await(ctx, "all gangs have ended", func(pods []*corev1.Pod) bool {
		return testcluster.Count(pods, testcluster.Succeeded) == gangs*members
	}); err != nil {
		t.Error(err)
	}
	u.enableComponents(c.RealNodes())
	u.awaitWork()
	if now := u.uids(); now != lasting {
		t.Errorf("the long-running pods were %s, and are now %s", lasting, now)
	}
	c.RequireNoFault(t, executors)
}

// valuesFile writes the values for an image. Muster's own pods request no CPU: the default scheduler places them, and does not see
// the capacity that is reserved for executors, so it would take some whenever the gangs have filled the rest of a node.
func (u *user) valuesFile(tag string) string {
	u.t.Helper()
	const values = `{image: {repository: %q, tag: %q}, resources: {requests: {cpu: "0"}}, operators: {resources: {requests: {cpu: "0"}}}}`
	path := filepath.Join(u.t.TempDir(), "values.yaml")
	if err := os.WriteFile(path, fmt.Appendf(nil, values, repository, tag), 0o644); err != nil {
		u.t.Fatal(err)
	}
	return path
}

// upgradeAsDocumented runs the first block of commands in docs/admin/upgrade.md. It replaces only the paths.
func (u *user) upgradeAsDocumented(tag string) {
	u.t.Helper()
	page, err := os.ReadFile("../../../docs/admin/upgrade.md")
	if err != nil {
		u.t.Fatal(err)
	}
	_, block, _ := strings.Cut(string(page), "```\n")
	block, _, _ = strings.Cut(block, "```")
	if !strings.Contains(block, "--values muster-values.yaml") {
		u.t.Fatalf("docs/admin/upgrade.md does not start with an upgrade from a values file:\n%s", block)
	}
	block = strings.NewReplacer("charts/muster", today, "muster-values.yaml", u.valuesFile(tag)).Replace(block)
	for line := range strings.Lines(strings.TrimSpace(block)) {
		switch words := strings.Fields(line); words[0] {
		case "helm":
			if _, err := u.run(u.helm, words[1:]...); err != nil {
				u.t.Fatal(err)
			}
		case "kubectl":
			u.kubectl(words[1:]...)
		default:
			u.t.Fatalf("cannot run this line of docs/admin/upgrade.md: %s", line)
		}
	}
}

// requireAggregatedAPI checks that the API server reaches the scheduler on the default visibility port.
func (u *user) requireAggregatedAPI() {
	u.t.Helper()
	var ports string
	var last error
	// The pods of the other version may still be terminating, and the leader may be changing.
	err := wait.PollUntilContextTimeout(u.t.Context(), time.Second, 2*time.Minute, true, func(context.Context) (bool, error) {
		ports = u.kubectl("get", "endpointslices", "-n", namespace, "-l", "kubernetes.io/service-name=muster-scheduler",
			"-o", "jsonpath={.items[*].ports[*].port}")
		_, last = u.run(u.local, "kubectl", "get", "gangs")
		return ports == "10250" && last == nil, nil
	})
	if err != nil {
		u.t.Fatalf("the Service has the endpoint ports %q, want 10250; listing gangs: %v", ports, last)
	}
}

// streamGangs creates gangs until there are enough, and returns their number.
func streamGangs(ctx context.Context, t *testing.T, c *testcluster.Cluster, enough <-chan struct{}) int {
	next := time.NewTicker(pause)
	defer next.Stop()
	for gangs := 0; ; gangs++ {
		select {
		case <-enough:
			return gangs
		case <-ctx.Done():
			return gangs
		case <-next.C:
		}
		err := c.CreatePodGroups(ctx, testcluster.PodGroup{
			Name: fmt.Sprintf("g%03d", gangs), Members: members, CPUs: 1,
			Change: func(pod *corev1.Pod) {
				pod.Spec.RestartPolicy = corev1.RestartPolicyNever
				pod.Spec.Containers[0].Image, pod.Spec.Containers[0].Command = repository+":this", []string{"member", works}
			},
		})
		if err != nil {
			t.Error(err)
			return gangs
		}
	}
}
