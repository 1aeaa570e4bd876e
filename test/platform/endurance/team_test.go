package endurance

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"

	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/random"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/types"
	"github.com/google/go-containerregistry/pkg/v1/validate"
	"k8s.io/client-go/tools/clientcmd"

	"muster.sh/muster/internal/dev/localcluster"
)

// job has metadata, an image, the URL that each run requests, an exit code and resources.
const job = `
apiVersion: batch/v1
kind: Job
metadata: %s
spec:
  podFailurePolicy: {rules: [{action: FailJob, onExitCodes: {operator: In, values: [3]}}]}
  template:
    spec:
      restartPolicy: Never
      containers: [{name: main, image: %q, command: [sh, -c, "wget -qO- %s && sleep 3 && exit %d"], resources: %s}]
`

// team is a member of a team, with a record of everything that the platform has acknowledged.
type team struct {
	*site
	name, token string
	base        v1.Image
	deliveries  []delivery
}

// delivery is an image, an upload and a finished job with one name.
type delivery struct {
	name, uploadURL string
	digest          v1.Hash
	runs            int
	fails           bool
}

func (m *team) signIn(s *site) {
	config, err := clientcmd.BuildConfigFromFlags("", localcluster.TeamKubeconfig(s.cluster.Dir(), m.name))
	s.must(err)
	m.site, m.token = s, config.BearerToken
}

// send returns the body of a successful response. All requests with one key are the same request.
func (m *team) send(method, url, key, body string) (string, error) {
	if strings.HasPrefix(url, "/") {
		url = "https://" + m.host + url
	}
	request, err := http.NewRequestWithContext(m.Context(), method, url, strings.NewReader(body))
	if err != nil {
		return "", err
	}
	request.Header = http.Header{"Authorization": {"Bearer " + m.token}, "Idempotency-Key": {key}}
	response, err := m.transport.RoundTrip(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if response.StatusCode >= http.StatusBadRequest && (method != http.MethodDelete || response.StatusCode != http.StatusNotFound) {
		return "", fmt.Errorf("%s %s: %s %s", method, url, response.Status, text)
	}
	return string(text), err
}

// response has the fields of several responses of the HTTP API.
type response struct {
	ID, URL, State string
	Items          []struct{ Pods int }
}

// call repeats a request until it is acknowledged.
func (m *team) call(method, path, key, body string) (r response, err error) {
	err = m.retry(func() error {
		text, err := m.send(method, path, key, body)
		if err == nil && text != "" {
			err = json.Unmarshal([]byte(text), &r)
		}
		return err
	})
	return r, err
}

func (m *team) repository() name.Repository {
	repository, _ := name.NewRepository(m.host + "/" + m.name + "/app")
	return repository
}

func (m *team) registryOptions() []remote.Option {
	return []remote.Option{remote.WithContext(m.Context()), remote.WithTransport(m.transport), remote.WithAuth(&authn.Basic{Username: m.name, Password: m.token})}
}

// push pushes a new image with a shell.
func (m *team) push(tag string) (v1.Hash, error) {
	layer, _ := random.Layer(100_000, types.DockerLayer)
	image, err := mutate.AppendLayers(m.base, layer)
	if err == nil {
		err = m.retry(func() error { return remote.Write(m.repository().Tag(tag), image, m.registryOptions()...) })
	}
	if err != nil {
		return v1.Hash{}, err
	}
	return image.Digest()
}

// settle creates the lasting workloads. Their image loses its tag, and the schedule needs the tainted GPU node.
func (m *team) settle() {
	digest, err := m.push("latest")
	m.must(err)
	image := m.repository().Digest(digest.String()).String()
	schedule := fmt.Sprintf(job, "{name: nightly}", image, m.url()+"/nightly/"+m.name, 0, "{limits: {nvidia.com/gpu: 1}}")
	m.run(m.name, "muster submit --schedule", "* * * * *", "-f", m.file(schedule))
	m.run(m.name, "muster service deploy shop --port 8080 --cpu 200m --wait --image", image, "--host", m.name+".muster.localhost",
		"--secret", "WORD="+m.file("secret of "+m.name), "--", "sh", "-c", `echo "$WORD" > /tmp/index.html; httpd -p 8080 -h /tmp; trap exit TERM; sleep 1d & wait`)
	m.run(m.name, "muster alert create failures --metric jobFailed")
	_, err = m.push("latest")
	m.must(err)
}

// deliver pushes an image, uploads a file, runs a job to its end, and deletes the job.
func (m *team) deliver(fails bool) (err error) {
	d := delivery{name: fmt.Sprintf("%s-%03d", m.name, len(m.deliveries)), fails: fails}
	if d.digest, err = m.push(d.name); err != nil {
		return err
	}
	upload, err := m.call(http.MethodPut, "/v1/artifacts/"+d.name+".txt?namespace="+m.name, "", d.name)
	if d.uploadURL = strings.TrimPrefix(upload.URL, "http://muster-api.muster.svc"); err != nil {
		return err
	}
	want, exit := "Succeeded", 0
	if fails {
		want, exit = "Failed", 3
	}
	created, err := m.call(http.MethodPost, "/v1/jobs", d.name, fmt.Sprintf(job, "{namespace: "+m.name+", generateName: job-"+d.name+"-}",
		m.repository().Tag(d.name), m.url()+"/ran/"+d.name, exit, "{requests: {cpu: 1}}"))
	if err != nil {
		return err
	}
	err = m.retry(func() error {
		r, err := m.call(http.MethodGet, "/v1/jobs/"+created.ID, "", "")
		if err == nil && r.State != want {
			err = fmt.Errorf("job %s is %s", d.name, r.State)
		}
		return err
	})
	if d.runs = m.count("/ran/" + d.name); err == nil && len(m.deliveries)%2 == 0 { // The other jobs could run again.
		_, err = m.call(http.MethodDelete, "/v1/jobs/"+created.ID, "", "")
	}
	m.deliveries = append(m.deliveries, d)
	return err
}

// verify checks that nothing was lost or repeated, and that the lasting workloads work.
func (m *team) verify() {
	for _, d := range m.deliveries {
		image, err := remote.Image(m.repository().Tag(d.name), m.registryOptions()...)
		m.must(err)
		if digest, _ := image.Digest(); digest != d.digest || validate.Image(image) != nil {
			m.Errorf("the image %s has changed", d.name)
		}
		if content, err := m.send(http.MethodGet, d.uploadURL, "", ""); content != d.name {
			m.Errorf("the upload %s is %q (%v)", d.name, content, err)
		}
		jobs, err := m.call(http.MethodGet, "/v1/jobs?gone=true&search="+d.name, "", "")
		if runs := m.count("/ran/" + d.name); len(jobs.Items) != 1 || runs != d.runs || runs == 0 {
			m.Errorf("%s has %d jobs, and %d runs after %d (%v)", d.name, len(jobs.Items), runs, d.runs, err)
		}
		if d.fails {
			m.awaitReceived("job-"+d.name, 0)
		}
	}
	m.must(m.retry(func() error {
		usage, err := m.call(http.MethodGet, "/v1/usage?since=2d&user="+m.name+"-member", "", "")
		if runs := m.count("/ran/" + m.name); err == nil && (len(usage.Items) != 1 || usage.Items[0].Pods < runs) {
			err = fmt.Errorf("%s has the usage %+v for %d runs", m.name, usage.Items, runs)
		}
		return err
	}))
	m.await("secret of "+m.name, func() (string, error) { return m.send(http.MethodGet, "https://"+m.name+".muster.localhost/", "", "") })
	m.awaitReceived("/nightly/"+m.name, m.count("/nightly/"+m.name))
	m.run("vision", "kubectl wait lightvm/box --for=jsonpath={.status.phase}=Running --timeout=10m")
	m.Logf("%s: %d images, uploads and jobs are complete", m.name, len(m.deliveries))
}
