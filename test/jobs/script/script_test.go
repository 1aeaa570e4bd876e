package script

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/internal/dev/localcluster"
	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/test/testcluster"
)

const submit = "submit script --cpus 100m --memory 64Mi --image " + localcluster.ShellImageName

func TestScriptsRun(t *testing.T) {
	slowtest.Skip(t)
	signedIn := start(t)
	image, err := localcluster.ShellImage(signedIn.ctx)
	signedIn.must(err)
	signedIn.must(signedIn.LoadImage(signedIn.ctx, image))
	direct := signedIn
	direct.connection = []string{"--kubeconfig", direct.Kubeconfig()}
	for _, u := range []user{signedIn, direct} { // The server forecasts only a few submissions at once.
		u.expect(u.run("", submit+" --topology rak -- true"), "Warning: job/script-", "no suitable node has the topology label rak", "!error:")
	}
	keepsAShellThroughAnOutage(signedIn)
	for name, c := range map[string]struct {
		user
		test func(user)
	}{
		"a folder": {signedIn, runsAFolder}, "a TFJob": {direct, restartsATFJob}, "an eviction": {direct, survivesAnEviction},
		"a sweep": {signedIn, runsASweep}, "an interactive job": {signedIn, opensAShell},
		"sessions after login":       {signedIn, func(u user) { worksWithAJob(u, "remote") }},
		"sessions with a kubeconfig": {direct, func(u user) { worksWithAJob(u, "direct") }},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c.T = t
			c.test(c.user)
		})
	}
}

// failsOnce is a command whose worker 1 fails in the first run, while worker 0 would run forever.
const failsOnce = `echo "run $MUSTER_RESTARTS of rank $MUSTER_RANK"
[ $MUSTER_RESTARTS = 0 ] || exit 0
[ $MUSTER_RANK = 1 ] || exec sleep 10000
echo "ValueError: bad batch" >&2; exit 3`

func runsAFolder(u user) {
	dir := u.folder(map[string]string{"src/main.sh": failsOnce, ".env": "secret"})
	flags := submit + " --nodes 2 --follow --workdir " + dir
	u.expect(u.run("", flags+" --name folder -- sh src/main.sh"),
		"skipped (credentials): .env", "uploaded the folder", "disappear with its pods", "error: job/folder has failed",
		"exit code 3: worker 1 failed first: ValueError: bad batch")
	u.expect(u.run("", flags+" --name folder --replace --retries 1 -- sh src/main.sh"),
		"the folder is unchanged", "(1 of 1 retries used): worker 1 failed first", "run 1 of rank 0", "run 1 of rank 1", "!error:")
	u.expect(u.run("", "retry folder --wait"), "!error:")
}

func restartsATFJob(u user) {
	u.expect(u.run("", submit+" --framework tensorflow --nodes 2 --retries 1 --follow -- sh -c", `echo $TF_CONFIG; `+failsOnce),
		"tf/script-", `"worker":[`, "run 1 of rank 0", "run 1 of rank 1", "!error:")
	u.expect(u.run("", submit+" --workdir . -- true"), "error: --workdir: an upload needs Muster's server")
}

func survivesAnEviction(u user) {
	await, interrupt := u.background(submit+" --name evicted --nodes 2 --follow -- sh -c",
		`echo "run $MUSTER_RESTARTS at $MASTER_ADDR"; trap 'exit 0' TERM; while true; do sleep 1; done`)
	await("run 0 at evicted-0.muster-workers")
	await("run 0 at evicted-0.muster-workers")
	u.evictPodOf("evicted")
	await("run 1 at")
	await("run 1 at")
	u.expect(interrupt(), "job/evicted continues", "muster cancel job/evicted -n default")

	u.expect(u.run("", "suspend evicted"), "suspended")
	u.must(u.Pods.Await(u.ctx, "the suspended job has no pods", func(pods []*corev1.Pod) bool {
		return testcluster.Count(pods, func(p *corev1.Pod) bool { return strings.HasPrefix(p.Name, "evicted-") }) == 0
	}))
	u.expect(u.run("", "status evicted"), "!marked the job as failed")
	u.expect(u.run("", "resume evicted"), "resumed")
	u.expect(u.run("", "exec evicted -- true"), "!error:")
	u.expect(u.run("", "cancel job/evicted -n default"), "cancelled")
}

func (u user) evictPodOf(job string) {
	pods, err := u.Client().CoreV1().Pods(testcluster.Namespace).List(u.ctx, metav1.ListOptions{LabelSelector: "job-name=" + job})
	u.must(err)
	u.must(u.Client().PolicyV1().Evictions(testcluster.Namespace).Evict(u.ctx, &policyv1.Eviction{ObjectMeta: metav1.ObjectMeta{
		Namespace: testcluster.Namespace, Name: pods.Items[0].Name,
	}}))
}

func runsASweep(u user) {
	rows := filepath.Join(u.folder(map[string]string{"rows.csv": "lr;note\r\n0.1;$(HOME)\r\n0.2;fail\r\n0.3;c\r\n"}), "rows.csv")
	u.expect(u.run("", submit+" --name sweep --follow --array %2 --array-file "+rows+" -- sh -c", `echo "$JOB_COMPLETION_INDEX=$lr/$note"; [ $note != fail ]`),
		"0=0.1/$(HOME)", "1=0.2/fail", "2=0.3/c", "error: job/sweep has failed")
	u.expect(u.run("", "status sweep"), "2 succeeded, 0 running, 0 waiting, 1 failed: 1")
	retried := u.run("", "retry sweep --failed-only --wait")
	u.expect(u.run("", "logs --all "+regexp.MustCompile(`sweep-retry-\w+`).FindString(retried)), "1=0.2/fail", "!0=0.1", "!2=0.3")
}

func opensAShell(u user) {
	dir := u.folder(map[string]string{"note": "from the folder"})
	u.expect(u.run("cat note; exit 7\n", submit+" --name shell --interactive --workdir "+dir), "from the folder", "error: exit status 7")
	u.expect(u.run("", "wait shell"), "!error:")

	await, interrupt := u.background(submit + " --name waiting --interactive --gpus 1")
	await("job/waiting Queued")
	u.expect(interrupt(), "job/waiting is cancelled")
	u.expect(u.run("", "status waiting"), "Cancelled")

	in, keys := io.Pipe()
	defer keys.Close()
	await, _ = u.converse(in, submit+" --name lost --interactive")
	fmt.Fprintln(keys, "echo in the shell")
	await("in the shell")
	u.evictPodOf("lost")
	u.expect(await("ended:"), "job/lost has failed", "evicted")
	u.expect(u.run("", "status lost"), "evicted", "!Cancelled")
}

func keepsAShellThroughAnOutage(u user) {
	in, keys := io.Pipe()
	defer keys.Close()
	await, _ := u.converse(in, submit+" --name kept --interactive")
	fmt.Fprintln(keys, "echo first shell > /tmp/note; cat /tmp/note")
	await("first shell")
	forwarding, interrupt := u.background("port-forward kept :80")
	forwarding("forwarding")
	u.must(u.Outage(u.ctx, localcluster.APIComponent))
	forwarding("connecting again")
	u.expect(interrupt(), "ended: <nil>")
	await("opening another shell")
	fmt.Fprintln(keys, "cat /tmp/note; exit")
	await("first shell")
	await("ended: <nil>")
	u.expect(u.run("", "wait kept"), "!error:")
}

func worksWithAJob(u user, name string) {
	u.expect(u.run("", submit+" --name "+name+" -- sleep 10000"), "!error:")
	u.expect(u.run("", "exec "+name+" -- mkdir /tmp/site"), "!error:") // It waits for the start.
	u.expect(u.run("input", "exec -i "+name+" -- sh -c", "cat; exit 5"), "input", "error: exit status 5")
	u.expect(u.run("", "exec "+name+" -- absent"), `: exec: "absent": executable file not found`, "!OCI")
	u.expect(u.run("", "exec "+name+" --role pod-7 -- true"), "its pods are pod-0")

	page := strings.Repeat("large file\n", 1<<18)
	u.expect(u.run("", "cp", u.folder(map[string]string{"a b/-page": page})+"/a b", name+":/tmp/site"), "!error:")
	back := u.TempDir()
	u.expect(u.run("", "cp "+name+":/tmp/site "+back)+u.run("", "cp", name+":/tmp/site/a b/-page", back+"/renamed"), "!error:")
	for _, file := range []string{"site/a b/-page", "renamed"} {
		if text, err := os.ReadFile(filepath.Join(back, file)); err != nil || string(text) != page {
			u.Errorf("%s has %d bytes: %v", file, len(text), err)
		}
	}
	u.expect(u.run("", "exec "+name+" -- sh -c", "mkdir /tmp/odd; cd /tmp/odd; ln -s . self; ln -s /nothing broken; ln -s site ../link"), "!error:")
	u.expect(u.run("", "cp "+name+":/tmp/odd "+back)+u.run("", "cp "+name+":/tmp/link "+back), "odd/broken", "!error:")
	u.must(os.Symlink(u.TempDir(), filepath.Join(back, "link", "site")))
	u.expect(u.run("", "cp "+name+":/tmp/site "+back+"/link"), "is a symbolic link")
	u.expect(u.run("", "cp "+name+":/missing "+back), "error: cannot copy", "No such file")
	u.expect(u.run("", "cp "+back+"/renamed "+name+":/tmp/odd/-copy")+u.run("", "exec "+name+" -- ls -A /tmp/odd"), "-copy", "!partial")
	u.expect(u.run("", "cp "+back+"/renamed "+name+":/missing/page"), "has no directory /missing")
	u.expect(u.run("", "cp "+back+"/renamed "+name+":/proc/page"), "error: cannot copy", "tar:")

	forwarding, interrupt := u.background("port-forward " + name + " :80")
	address := "http://" + strings.Fields(forwarding("forwarding"))[1] + "/a%20b/-page"
	if response, err := http.Get(address); err == nil {
		u.must(errors.Join(errors.New("a closed port has answered"), response.Body.Close()))
	}
	u.expect(u.run("", "exec "+name+" -- sh -c", "httpd -p 80 -h /tmp/site >/dev/null 2>&1"), "!error:")
	response, err := http.Get(address)
	u.must(err)
	defer response.Body.Close()
	if text, err := io.ReadAll(response.Body); err != nil || string(text) != page {
		u.Errorf("the port returns %d bytes: %v", len(text), err)
	}
	interrupt()
	u.expect(u.run("", "kill "+name), "killed")
	if name == "remote" {
		log, err := os.ReadFile(u.LogPath(localcluster.APIComponent))
		u.must(err)
		u.expect(string(log), "open-exec", "close-exec", "open-portforward", "Pod/default/remote-0", "!exit 5", "!exit+5")
	}
}
