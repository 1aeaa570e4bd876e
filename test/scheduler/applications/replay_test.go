package applications

import (
	"context"
	"os/exec"
	"strings"
	"testing"

	"muster.sh/muster/test/testcluster"
)

const (
	tooLarge    = "large"
	waitMessage = "can't start: 4 pods with 5 CPUs each don't fit, even on empty nodes"
)

// submitTooLarge submits a gang that cannot start. The recording must explain why it waits.
func submitTooLarge(ctx context.Context, t *testing.T, c *testcluster.Cluster) {
	t.Helper()
	if err := c.CreatePodGroups(ctx, testcluster.PodGroup{Name: tooLarge, Members: 4, CPUs: 5}); err != nil {
		t.Fatal(err)
	}
	if err := c.Await(ctx, testcluster.PodGroups, tooLarge, "it reports why it waits", testcluster.HasConditionMessage(waitMessage)); err != nil {
		t.Fatal(err)
	}
}

// replayed stops the scheduler, and replays its recording and the recording of its killed predecessor.
func replayed(ctx context.Context, t *testing.T, c *testcluster.Cluster, record string) {
	if err := c.Stop(testcluster.MusterComponent); err != nil {
		t.Fatal(err)
	}
	for file, end := range map[string]string{record + ".1": "was killed, or still runs", record: "the scheduler was stopped"} {
		output := replay(ctx, t, c, file, "--explain=default/"+tooLarge)
		for _, want := range []string{end, "OpenLatch", "Same decisions:  yes", waitMessage} {
			if !strings.Contains(output, want) {
				t.Errorf("the replay of %s lacks %q:\n%s", file, want, output)
			}
		}
	}
}

// replay runs the replay command of this cluster's scheduler on a recording, and returns the output.
func replay(ctx context.Context, t *testing.T, c *testcluster.Cluster, file string, flags ...string) string {
	t.Helper()
	command, err := c.Command(testcluster.MusterComponent)
	if err != nil {
		t.Fatal(err)
	}
	args := append([]string{"replay", file}, flags...)
	if command[1] == testcluster.MusterComponent { // a subcommand of muster-local
		args = append([]string{command[1]}, args...)
	}
	out, err := exec.CommandContext(ctx, command[0], args...).CombinedOutput()
	if err != nil {
		t.Fatalf("replay %s: %v\n%s", file, err, out)
	}
	return string(out)
}
