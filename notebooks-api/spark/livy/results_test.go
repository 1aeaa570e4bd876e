package livy

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"muster.sh/muster/internal/demo"
	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/internal/dev/sparkdist"
)

// checkValues runs testdata/values.py with a command, such as python3.
func checkValues(t *testing.T, command []string, arguments ...string) {
	t.Helper()
	dir, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	check := exec.CommandContext(t.Context(), command[0], command[1:]...)
	check.Args = append(append(check.Args, filepath.Join(dir, "testdata", "values.py")), arguments...)
	check.Dir, check.Env = t.TempDir(), append(os.Environ(), "PYTHONPATH="+dir, "PYTHONDONTWRITEBYTECODE=1", "TZ=UTC", "SPARK_LOCAL_IP=127.0.0.1")
	if output, err := check.CombinedOutput(); err != nil {
		t.Errorf("%v: %s", err, output)
	}
}

func TestGeneratedValuesAreEncoded(t *testing.T) {
	if _, err := exec.LookPath("python3"); err != nil {
		t.Skip(err)
	}
	checkValues(t, []string{"python3"}, "1", "1000")
}

func TestGeneratedValuesOfRealSparkAreEncoded(t *testing.T) {
	slowtest.Skip(t)
	dist, err := sparkdist.Ensure(t.Context(), sparkdist.Options{App: demo.App()}, nil)
	if err != nil {
		t.Fatal(err)
	}
	checkValues(t, []string{filepath.Join(dist.Home, "bin", "spark-submit"), "--master=local[1]", "--conf=spark.ui.enabled=false",
		"--conf=spark.sql.timeType.enabled=true"}, "1", "100", "spark")
}

// The statements run in order in one session, which must survive all of them.
func TestNoStatementBreaksASession(t *testing.T) {
	if _, err := exec.LookPath("python3"); err != nil {
		t.Skip(err)
	}
	_, url := serve(t)
	_, made := call(t, http.MethodPost, url+"/sessions", `{"kind": "pyspark"}`)
	at := url + fmt.Sprintf("/sessions/%.0f/statements", made["id"])
	for status := 0; status != http.StatusOK; { // The session starts when it is read.
		status, _ = call(t, http.MethodGet, at, "")
	}
	for _, step := range []struct{ code, want string }{
		{"import sys, logging, pickle, warnings; kept = 42", "status:ok"},
		{"print('err', file=sys.stderr); print('out')", "text/plain:out\nerr]"},
		{"import warnings; warnings.warn('DataFrame.toJSON will change'); print('{}')", "text/plain:{}]"},
		{"logging.warning('first')", "WARNING:root:first"},
		{"logging.warning('second')", "WARNING:root:second"},
		{"warnings.warn('careful'); 1 / 0", "UserWarning: careful"},
		{"class P: x: int\ntype(pickle.loads(pickle.dumps(P()))).__annotations__", "{'x': <class 'int'>}"},
		{"%json [float('nan'), {(1, 2): b'a'}]", "application/json:[NaN map[[1,2]:YQ==]]"},
		{"print('Grün \\udc80')", "Grün \ufffd"},
		{"loop = []; loop.append(loop)\n%json loop", "contains itself"},
		{"later = [1]\n%json later\nlater.append(later)", "application/json:[1]"},
		{"%json 'x' * (5 << 20)", "exceeds 4 MiB"},
		{"%table range(10 ** 12)", "truncated after 1000 rows"},
		{"%table ['x' * (3 << 20)] * 2", "truncated:true"},
		{"print('x' * (5 << 20))", "truncated after 4 MiB"},
		{"raise ValueError('x' * (100 << 20))", "characters truncated"},
		{"class Mute(Exception):\n  def __str__(self): raise self\nraise Mute", "ename:Mute"},
		{"exit()", "ename:SystemExit"},
		{"input()", "ename:EOFError"},
		{"breakpoint()\nkept", "status:error"},
		{"_ = sys.stdout.buffer.write(b'bytes')", "text/plain:bytes]"},
		{"sys.stdout.close(); sys.stdout = None", "status:ok"},
		{"kept", "text/plain:42"},
	} {
		status, statement := call(t, http.MethodPost, at, fmt.Sprintf(`{"code": %q}`, step.code))
		for id := statement["id"]; statement["state"] != "available"; {
			if status >= http.StatusBadRequest {
				t.Fatalf("%s: got %d: %v", step.code, status, statement)
			}
			status, statement = call(t, http.MethodGet, fmt.Sprintf("%s/%.0f", at, id), "")
		}
		if output := fmt.Sprint(statement["output"]); !strings.Contains(output, step.want) {
			t.Errorf("%s: got %.500s, want %s", step.code, output, step.want)
		}
	}
	if status, all := call(t, http.MethodGet, at, ""); status != http.StatusOK {
		t.Errorf("the list of statements gets %d: %v", status, all)
	}
}
