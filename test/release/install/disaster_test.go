package install

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"

	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/test/testcluster"
)

// tenantAccess stands for the objects that a cluster's own backup restores.
const tenantAccess = `
apiVersion: v1
kind: ServiceAccount
metadata: {name: ann, namespace: default}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: ann}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: edit}
subjects: [{kind: ServiceAccount, name: ann, namespace: default}]
`

const historyVolume = `
apiVersion: v1
kind: PersistentVolume
metadata: {name: history}
spec: {capacity: {storage: 10Gi}, accessModes: [ReadWriteOnce], hostPath: {path: %q}}
`

const platform = `
apiVersion: v1
kind: Namespace
metadata: {name: team, labels: {muster.sh/queue: nlp}}
---
apiVersion: scheduling.volcano.sh/v1beta1
kind: Queue
metadata: {name: research, annotations: {muster.sh/namespaces: team}}
spec: {capability: {cpu: 6}}
---
apiVersion: scheduling.volcano.sh/v1beta1
kind: Queue
metadata: {name: nlp}
spec: {parent: research, weight: 3}
---
apiVersion: muster.sh/v1alpha1
kind: IPPool
metadata: {name: games}
spec: {subnet: 10.20.0.0/16, first: 10.20.8.1, last: 10.20.8.254}
---
apiVersion: muster.sh/v1alpha1
kind: Microservice
metadata: {name: orders, namespace: team}
spec:
  image: muster.local/pause:1
  resources: {requests: {cpu: 500m, memory: 64Mi}}
  files: [{path: /etc/orders/settings.yaml, content: "currency: €\n"}]
---
apiVersion: muster.sh/v1alpha1
kind: Notebook
metadata: {name: lab, namespace: team, annotations: {muster.sh/submitted-by: bob}}
spec: {image: "muster.local/pause:1", stopped: true}
---
apiVersion: muster.sh/v1alpha1
kind: AlertRule
metadata: {name: orders-memory, namespace: team}
spec: {target: {kind: service, name: orders}, metric: memory, threshold: 50%, recipients: [ann@example.com], channels: [mail]}
`

// vm gets an address, but no node: booting needs a machine image, and test/platform/lightvm covers that.
const vm = `
apiVersion: muster.sh/v1alpha1
kind: LightVM
metadata: {name: %s, namespace: team}
spec: {image: "muster.local/pause:1", disk: {ephemeral: true}, address: {pool: games}, nodeSelector: {machines: "true"}}
`

// webService is a Microservice with a namespace, a name and hosts. No Gateway is needed to own a host.
const webService = `
apiVersion: muster.sh/v1alpha1
kind: Microservice
metadata: {namespace: %s, name: %s}
spec: {image: "muster.local/pause:1", replicas: 0, ports: [{port: 80}], gateway: {namespace: infra, name: web}, hosts: [%s]}
`

const billedJob = `
apiVersion: batch/v1
kind: Job
metadata: {name: etl, namespace: team}
spec:
  template:
    spec:
      restartPolicy: Never
      containers: [{name: main, image: "muster.local/muster:this", command: [member, 3s], resources: {requests: {cpu: 2}}}]
`

// TestAnInstallationSurvivesTheLossOfItsCluster runs the commands of docs/admin/backup.md as they are written.
func TestAnInstallationSurvivesTheLossOfItsCluster(t *testing.T) {
	slowtest.Skip(t)
	ctx, backups := testcluster.Within(t, 2*timeout), t.TempDir()
	var before map[string]string
	var probe site
	survived := t.Run("back up", func(t *testing.T) {
		s := newSite(ctx, t, backups)
		s.must(append(this(s.image, "install", "muster", "--create-namespace"), "--set", "api.enabled=true,replicas=1")...)
		s.populate()
		before, probe = s.observe(), *s
		// The restore brings back the hosts that are serving.
		s.apply(fmt.Sprintf(webService, "team", "shop", "shop.example.com, blog.example.com"))
		s.kubectl("wait", "-n", "team", "--for=condition=Accepted=False", "microservice/shop", "--timeout=2m")
		s.follow("Back up")
	})
	if !survived || before == nil {
		return
	}
	t.Run("restore", func(t *testing.T) {
		s := newSite(ctx, t, backups)
		s.until, s.uploadURL, s.jobID = probe.until, probe.uploadURL, probe.jobID
		s.follow("Restore to a new cluster")
		after := s.observe()
		for what, want := range before {
			if after[what] != want {
				t.Errorf("%s: got\n%s\nwant\n%s", what, after[what], want)
			}
		}
	})
}

// site is a cluster with Muster's image and an empty volume for muster-api.
type site struct {
	*user
	ctx            context.Context
	image, backups string
	// until is a time before the backup. The other two identify data of the first cluster.
	until, uploadURL, jobID string
}

func newSite(ctx context.Context, t *testing.T, backups string) *site {
	volume := t.TempDir()
	if err := os.Chmod(volume, 0o777); err != nil { // The kubelet applies no fsGroup to a hostPath.
		t.Fatal(err)
	}
	c := testcluster.StartReal(ctx, t, testcluster.RealSpec{Nodes: 1, CPUs: 16, WithoutMuster: true, SharedFolders: []string{volume}})
	s := &site{user: newUser(ctx, t, c.Cluster), ctx: ctx, backups: backups}
	var binaries []string
	for _, name := range []string{"muster-scheduler", "muster-operators", "muster-api"} {
		binaries = append(binaries, filepath.Join(filepath.Dir(s.local), name))
	}
	s.image = s.load(ctx, "this", binaries)
	routes := filepath.Join(testcluster.ModuleDir(t, "sigs.k8s.io/gateway-api"), "config/crd/standard/gateway.networking.k8s.io_httproutes.yaml")
	s.kubectl("apply", "--server-side", "-f", routes)
	s.apply(tenantAccess + "---" + fmt.Sprintf(historyVolume, volume))
	return s
}

func (s *site) populate() {
	s.apply(platform)
	s.contestHosts()
	// The VMs get their addresses against the order of their names, which is the order of the restore.
	for _, name := range []string{"z", "a"} {
		s.apply(fmt.Sprintf(vm, name))
		s.kubectl("wait", "-n", "team", `--for=jsonpath={.metadata.annotations.muster\.sh/reserved-address}`, "lightvm/"+name, "--timeout=2m")
	}
	s.kubectl("patch", "-n", "team", "lightvm/z", "--type=merge", `--patch={"spec":{"stopped":true}}`)
	var created struct{ ID, URL string }
	for _, response := range []string{s.call(http.MethodPut, "/v1/artifacts/donn%C3%A9es.py?namespace=team", "print(1)"), s.call(http.MethodPost, "/v1/jobs", billedJob)} {
		if err := json.Unmarshal([]byte(response), &created); err != nil {
			s.t.Fatal(err)
		}
	}
	s.uploadURL, s.jobID = created.URL, created.ID
	s.kubectl("wait", "-n", "team", "--for=condition=Complete", "job/etl", "--timeout=2m")
	s.kubectl("wait", "-n", "team", "--for=condition=UpToDate", "microservice/orders", "--timeout=2m")
	s.call(http.MethodDelete, "/v1/jobs/"+s.jobID, "")
	s.kubectl("wait", "-n", "team", "--for=delete", "job/etl", "--timeout=2m")
	s.until = time.Now().UTC().Format(time.RFC3339)
	err := wait.PollUntilContextCancel(s.ctx, time.Second, true, func(context.Context) (bool, error) {
		return strings.Contains(s.call(http.MethodGet, "/v1/usage?by=user", ""), "system:serviceaccount:default:ann"), nil
	})
	if err != nil {
		s.t.Fatal(err)
	}
}

// contestHosts creates two services that own a host, and refused rivals that a restore creates first.
func (s *site) contestHosts() {
	for _, name := range []string{"blog", "shop"} {
		s.apply(fmt.Sprintf(webService, "team", name, name+".example.com"))
		s.kubectl("wait", "-n", "team", "--for=condition=Accepted", "microservice/"+name, "--timeout=2m")
		s.apply(fmt.Sprintf(webService, "default", name, name+".example.com"))
	}
}

// observe returns everything that must be the same after a restore.
func (s *site) observe() map[string]string {
	s.kubectl("wait", "-n", "team", "--for=condition=UpToDate", "microservice/orders", "--timeout=2m")
	s.kubectl("wait", "-n", "team", "--for=jsonpath={.status.phase}=Stopped", "notebook/lab", "lightvm/z", "--timeout=2m")
	s.kubectl("wait", "-n", "team", "--for=jsonpath={.status.reservedAddress}", "lightvm/a", "lightvm/z", "--timeout=2m")
	s.kubectl("wait", "-n", "team", "--for=condition=UpToDate", "microservice/blog", "microservice/shop", "--timeout=2m")
	s.kubectl("wait", "-n", "default", "--for=condition=Accepted=False", "microservice/blog", "microservice/shop", "--timeout=2m")
	list := func(kinds, fields string) string {
		return s.kubectl("get", kinds, "--all-namespaces", `--output=jsonpath={range .items[*]}{.metadata.name} `+fields+`{"\n"}{end}`)
	}
	seen := map[string]string{
		"specs":       list("queues.scheduling.volcano.sh,ippools,notebooks,lightvms,microservices,alertrules", `{.spec} {.metadata.annotations.muster\.sh/namespaces}`),
		"namespaces":  list("namespaces", `{.metadata.labels.muster\.sh/queue}`),
		"hosts":       list("httproutes", "{.metadata.namespace} {.spec.hostnames} {.metadata.ownerReferences[*].name}"),
		"submitters":  list("notebooks", `{.metadata.annotations.muster\.sh/submitted-by}`),
		"addresses":   list("ipreservations", "{.spec.lightVM.name}") + list("lightvms", "{.status.reservedAddress}"),
		"uploads":     s.call(http.MethodGet, "/v1/artifacts?namespace=team", ""),
		"upload":      s.call(http.MethodGet, strings.TrimPrefix(s.uploadURL, "http://muster-api.muster.svc"), ""),
		"deleted job": s.call(http.MethodGet, "/v1/jobs/"+s.jobID+"?gone=true", ""),
	}
	for _, by := range []string{"namespace", "queue", "user"} {
		seen["usage by "+by] = s.call(http.MethodGet, "/v1/usage?format=csv&namespace=team&since=2020-01-01&until="+s.until+"&by="+by, "")
	}
	return seen
}

// apiTransport returns a transport that connects to muster-api from inside the cluster's network.
func (s *site) apiTransport() *http.Transport {
	address := s.kubectl("get", "pods", "-n", namespace, "--selector=app.kubernetes.io/component=api", "--output=jsonpath={.items[0].status.podIP}:8080")
	return &http.Transport{
		DisableKeepAlives: true, DialContext: func(context.Context, string, string) (net.Conn, error) { return s.cluster.Dial(address) },
	}
}

// call sends a request to muster-api from inside the cluster's network, and returns the body of a successful response.
func (s *site) call(method, path, body string) string {
	s.t.Helper()
	client := &http.Client{Transport: s.apiTransport()}
	request, err := http.NewRequestWithContext(s.ctx, method, "http://muster-api.muster.svc"+path, strings.NewReader(body))
	if err != nil {
		s.t.Fatal(err)
	}
	request.Header.Set("Authorization", "Bearer "+strings.TrimSpace(s.kubectl("create", "token", "ann")))
	response, err := client.Do(request)
	if err != nil {
		s.t.Fatal(err)
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode >= http.StatusBadRequest {
		s.t.Fatalf("%s %s: %s %s: %v", method, path, response.Status, text, err)
	}
	return string(text)
}

var shellBlock = regexp.MustCompile("(?s)```sh\n(.*?)```")

// follow runs the commands of a section of docs/admin/backup.md in one shell, in the directory of the backups.
func (s *site) follow(heading string) {
	s.t.Helper()
	page, err := os.ReadFile("../../../docs/admin/backup.md")
	if err != nil {
		s.t.Fatal(err)
	}
	chart, err := filepath.Abs(filepath.Dir(today))
	if err != nil {
		s.t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(page), "\n## "+heading+"\n")
	section, _, _ = strings.Cut(section, "\n## ")
	script := []string{`kubectl() { "$MUSTER_LOCAL" kubectl "$@"; }`, `helm() { "$HELM" "$@"; }`, `ln -sfn "$CHARTS" charts`, `PATH=$(dirname "$MUSTER_LOCAL"):$PATH`, `export MUSTER_CONFIG=$PWD/no-login`}
	for _, block := range shellBlock.FindAllStringSubmatch(section, -1) {
		script = append(script, block[1])
	}
	shell := exec.CommandContext(s.ctx, "bash", "-e", "-o", "pipefail", "-c", strings.Join(script, "\n"))
	shell.Dir, shell.Stdout, shell.Stderr = s.backups, s.t.Output(), s.t.Output()
	shell.Env = append(os.Environ(), "KUBECONFIG="+s.cluster.Kubeconfig(), "MUSTER_LOCAL="+s.local, "HELM="+s.helm, "CHARTS="+chart)
	if err := shell.Run(); err != nil {
		s.t.Fatalf("%s: %v", heading, err)
	}
}
