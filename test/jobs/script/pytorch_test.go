package script

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/test/testcluster"
)

// TestTheProjectOfTheGuideTrains runs real PyTorch, which comes from a volume because the cluster has no image with it.
func TestTheProjectOfTheGuideTrains(t *testing.T) {
	slowtest.Skip(t)
	results := t.TempDir()
	u := start(t, testcluster.PyTorch(t), results)
	u.must(os.Chmod(results, 0o777))
	image := u.loadPython(u.Cluster.Cluster)
	project := t.TempDir()
	u.must(os.CopyFS(project, os.DirFS("../../../docs/examples/script")))
	model, err := os.ReadFile(filepath.Join(project, "model.py"))
	u.must(err)
	flags := "submit script --image " + image + " --name train --replace --nodes 2 --follow --workdir " + project +
		" --volume pvc/shared-0:" + testcluster.LibrariesPath + ":ro --volume pvc/shared-1:/results" +
		" -e PATH=" + testcluster.LibrariesPath + "/bin:/usr/bin:/bin -e PYTHONPYCACHEPREFIX=/results/cache -- torchrun train.py"

	broken := strings.Replace(string(model), "    inputs = ", "    {0: 0}[torch.distributed.get_rank()]\n    inputs = ", 1)
	u.must(os.WriteFile(filepath.Join(project, "model.py"), []byte(broken), 0o644))
	u.expect(u.run("", flags), "error: job/train has failed", "exit code 1: worker 1 failed first: KeyError: 1")

	u.must(os.WriteFile(filepath.Join(project, "model.py"), model, 0o644))
	u.expect(u.run("", flags), "step 1 loss", "!step 1 loss 0.", "step 100 loss 0.00", "!disappear", "!error:")
	if _, err := os.Stat(filepath.Join(results, "model.pt")); err != nil {
		t.Error(err)
	}
}
