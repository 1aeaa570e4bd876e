package spark

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/internal/dev/localcluster"
	"muster.sh/muster/test/testcluster"
)

// uploaded uploads and runs a local program, and opens its web UI, all over HTTP. The user has no custom image and no
// kubeconfig.
func uploaded(s *scenario) {
	token, err := localcluster.APIToken(s.ctx, s.Client(), time.Hour)
	s.must(err)
	user := &overHTTP{s, token}
	a := application{name: "uploaded", executors: 1, steps: []int{1}}
	s.prepare(a)
	app := s.sparkApplication(a)
	app.APIVersion, app.Kind = v1beta2.SchemeGroupVersion.String(), "SparkApplication"
	app.Spec.MainApplicationFile = new(user.upload("März, parts 1.py", filepath.Join("testdata", "parts.py")))
	app.Spec.Deps.PyFiles = []string{user.upload("ask too.py", filepath.Join("testdata", "ask.py"))}
	app.Spec.SparkConf["spark.ui.enabled"] = "true"
	manifest, err := json.Marshal(app)
	s.must(err)
	var job struct{ ID string }
	s.must(json.Unmarshal(user.send(http.MethodPost, "/v1/jobs", manifest), &job))
	leave := s.meet(a, 0)

	jobPath := "/v1/jobs/" + job.ID
	page := string(user.send(http.MethodGet, jobPath+"/ui", nil))
	if !strings.Contains(page, a.name+" - Spark Jobs") || !strings.Contains(page, `href="`+jobPath+`/ui/stages/"`) {
		s.Errorf("the driver's page is\n%s", page)
	}
	if style := user.send(http.MethodGet, jobPath+"/ui/static/webui.css", nil); len(style) == 0 {
		s.Error("the page has no stylesheet")
	}
	var progress struct {
		Tasks     struct{ Done, Total int }
		Executors int
		Unknown   string
	}
	s.must(json.Unmarshal(user.send(http.MethodGet, jobPath+"/progress", nil), &progress))
	if progress.Tasks.Total != 1 || progress.Tasks.Done != 0 || progress.Executors != 1 || progress.Unknown != "" {
		s.Errorf("unexpected progress %+v", progress)
	}
	leave()
	apps := s.SparkClient(s.T)
	testcluster.AwaitSparkApplication(s.ctx, s.T, apps, client.ObjectKeyFromObject(app), v1beta2.ApplicationStateCompleted)
	s.requireResultsIn(strings.Split(string(user.send(http.MethodGet, jobPath+"/logs", nil)), "\n"), a)
	s.must(apps.Delete(s.ctx, app))
}

// overHTTP is a user whose only credential is a token.
type overHTTP struct {
	*scenario
	token string
}

func (u *overHTTP) send(method, path string, body []byte) []byte {
	u.Helper()
	request, err := http.NewRequestWithContext(u.ctx, method, u.APIURL()+path, bytes.NewReader(body))
	u.must(err)
	request.Header.Set("Authorization", "Bearer "+u.token)
	response, err := http.DefaultClient.Do(request)
	u.must(err)
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	u.must(err)
	if response.StatusCode >= http.StatusBadRequest {
		u.Fatalf("%s %s returned %s: %s", method, path, response.Status, text)
	}
	return text
}

// upload uploads a file under the given name, and returns the URL from which jobs read it.
func (u *overHTTP) upload(name, file string) string {
	u.Helper()
	content, err := os.ReadFile(file)
	u.must(err)
	var kept struct{ URL string }
	u.must(json.Unmarshal(u.send(http.MethodPut, "/v1/artifacts/"+url.PathEscape(name)+"?namespace="+namespace, content), &kept))
	return kept.URL
}
