package script

import (
	"io"
	"net/http"
	"os"
	"os/exec"
	"regexp"

	"muster.sh/muster/test/testcluster"
)

// viewInTensorBoard follows the recipe of the guide. TensorBoard comes from a volume instead of from pip.
func viewInTensorBoard(u user, image string) {
	const write = `from tensorboard.summary import Writer; w = Writer("/results/first-run"); w.add_scalar("loss", 0.5, 1); w.close()`
	job := "submit script --image " + image + " --volume pvc/tensorboard:" + testcluster.LibrariesPath + ":ro -e PYTHONPATH=" + testcluster.LibrariesPath
	u.expect(u.run("", job+" --volume pvc/results:/results --follow -- python3 -c", write), "!error:")
	await, _ := u.background(job + " --name board --volume pvc/results:/results:ro --time-limit 8h --follow -- " +
		"python3 -m tensorboard.main --logdir /results --load_fast false --reload_task blocking --reload_interval 0")
	await("http://localhost:6006")
	await, _ = u.background("port-forward board :6006")
	address := regexp.MustCompile(`127.0.0.1:\d+`).FindString(await("127.0.0.1:"))
	request, err := http.NewRequestWithContext(u.ctx, http.MethodGet, "http://"+address+"/data/plugin/scalars/tags", http.NoBody)
	u.must(err)
	response, err := http.DefaultClient.Do(request)
	u.must(err)
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	u.must(err)
	u.expect(string(body), "first-run", "loss")
}

func runFromPython(u user, image, ca string) {
	for command, want := range map[string][]string{
		"echo hello":        {"Succeeded", "hello", "exit status 0"},
		"echo oops; exit 3": {"Failed", "exit code 3", "oops", "exit status 1"},
	} {
		cmd := exec.CommandContext(u.ctx, "python3", "../../../docs/examples/run_job.py", "nlp", image, "sh", "-c", command)
		cmd.Env = append(os.Environ(), "MUSTER_SERVER="+u.connection[1], "MUSTER_TOKEN="+u.connection[3], "SSL_CERT_FILE="+ca)
		output, _ := cmd.CombinedOutput()
		u.expect(string(output)+cmd.ProcessState.String(), want...)
	}
}
