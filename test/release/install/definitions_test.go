package install

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	apiextensions "k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	chart "muster.sh/muster/charts/muster"
	"muster.sh/muster/internal/dev/localcluster"
	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/test/testcluster"
)

// Pods on simulated nodes run nothing, so the visibility API would be unavailable.
var values = []string{"--set", "image.repository=muster,visibility.enabled=false"}

const job = `apiVersion: sparkoperator.k8s.io/v1beta2
kind: SparkApplication
metadata: {name: pi, namespace: default}
spec:
  type: Python
  mode: cluster
  sparkVersion: 4.3.0
  image: spark
  mainApplicationFile: local:///opt/spark/examples/src/main/python/pi.py
  driver: {cores: 1}
  executor: {instances: 2}
`

// Helm does not own CRDs that kubectl has applied, so the operators update them.
func TestAnUpgradeUpdatesTheCRDsOfTheLastRelease(t *testing.T) {
	slowtest.Skip(t)
	ctx := testcluster.Within(t, timeout)
	shape, err := localcluster.ParseShape("cpu=8,memory=16Gi")
	if err != nil {
		t.Fatal(err)
	}
	u := newUser(ctx, t, up(ctx, t, localcluster.Spec{SimNodes: 1, SimNodeShape: shape}))
	const last = "../stored/testdata/fb5af9b1/muster-0.1.0.tgz"
	dir := t.TempDir()
	if out, err := exec.CommandContext(ctx, "tar", "-xzf", last, "-C", dir).CombinedOutput(); err != nil {
		t.Fatalf("unpack the chart: %v: %s", err, out)
	}
	u.kubectl("apply", "--server-side", "-f", filepath.Join(dir, "muster/files/crds"))
	u.must(slices.Concat([]string{"install", "muster", last, "--create-namespace"}, values)...)
	u.must("upgrade", "muster", today, "--reuse-values")
	if outdated := u.outdated(); !strings.Contains(outdated, "notebooks.muster.sh") {
		t.Fatalf("the outdated CRDs are %q, want the Notebook CRD among them", outdated)
	}
	u.bringDefinitions(ctx)
	u.must("upgrade", "muster", today, "--reuse-values")
	if outdated := u.outdated(); outdated != "" {
		t.Errorf("these CRDs are still outdated: %s", outdated)
	}
}

func TestDefinitionsFollowTheChart(t *testing.T) {
	if testing.Short() {
		t.Skip("starts a whole cluster: not with -short")
	}
	ctx := testcluster.Within(t, timeout)
	shape, err := localcluster.ParseShape("cpu=8,memory=16Gi")
	if err != nil {
		t.Fatal(err)
	}
	u := newUser(ctx, t, up(ctx, t, localcluster.Spec{SimNodes: 1, SimNodeShape: shape}))
	dir := t.TempDir()
	write := func(name, content string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	older := olderChart(t, filepath.Join(dir, "muster"))

	t.Log("install the first chart, and upgrade with the same values")
	u.must(slices.Concat([]string{"install", "muster", first, "--create-namespace"}, values)...)
	u.applyJob(ctx, write("job.yaml", job))
	u.must(slices.Concat([]string{"upgrade", "muster", today}, values)...)
	if u.remembersLosses() {
		t.Fatal("Helm has changed a CRD that it does not own")
	}
	u.bringDefinitions(ctx)
	u.must("rollback", "muster", "1")
	u.must("upgrade", "muster", today, "--reuse-values")
	if outdated := u.outdated(); outdated != "" {
		t.Errorf("the chart still makes the operators update %s", outdated)
	}
	u.must("uninstall", "muster")
	u.kubectl("get", "sparkapplication", "pi")

	t.Log("apply the CRDs with every mode of kubectl, also over older CRDs")
	u.kubectl("apply", "-f", filepath.Join(older, "files/crds"))
	u.kubectl("apply", "-f", filepath.Join(today, "crds"))
	u.kubectl("apply", "--server-side", "-f", filepath.Join(today, "crds"))
	u.kubectl("get", "sparkapplication", "pi")

	t.Log("install with Volcano's CRDs present and Muster's CRDs missing")
	u.deleteDefinitions()
	u.kubectl("apply", "--server-side", "-f", write("queues.yaml", volcanosQueues(t)))
	u.must(slices.Concat([]string{"install", "muster", older}, values)...)
	if columns := u.columns(); columns != 0 {
		t.Fatalf("the older chart shows %d columns of a Reservation", columns)
	}
	u.applyJob(ctx, filepath.Join(dir, "job.yaml"))
	u.must(slices.Concat([]string{"upgrade", "muster", today}, values)...)
	if columns := u.columns(); columns == 0 {
		t.Error("the upgrade did not update the Reservation CRD")
	}
	u.must("rollback", "muster", "1")
	u.must("uninstall", "muster")
	u.kubectl("get", "sparkapplication", "pi")
	if crd := u.definition("queues.scheduling.volcano.sh"); crd.Labels["app"] != "volcano" || len(crd.Annotations["meta.helm.sh/release-name"]) > 0 {
		t.Errorf("Volcano's Queue CRD was changed: %v", crd.ObjectMeta)
	}

	t.Log("install Muster as a subchart, next to queues")
	u.deleteDefinitions()
	platform := platformChart(t, filepath.Join(dir, "platform"))
	u.must("dependency", "build", platform)
	u.must("install", "platform", platform, "--set", "muster.image.repository=muster,muster.visibility.enabled=false")
	u.must("upgrade", "platform", platform, "--reuse-values", "--set", "cpu=8")
	if cpu := u.kubectl("get", "queues.scheduling.volcano.sh", "team-a", "-o", "jsonpath={.spec.capability.cpu}"); cpu != "8" {
		t.Errorf("the queue has %s CPUs", cpu)
	}
	u.must("uninstall", "platform")
	u.definition("queues.scheduling.volcano.sh")
}

// columns returns the number of printer columns of a Reservation.
func (u *user) columns() int {
	return len(u.definition("reservations.muster.sh").Spec.Versions[0].AdditionalPrinterColumns)
}

func (u *user) definition(name string) *apiextensions.CustomResourceDefinition {
	u.t.Helper()
	crd := &apiextensions.CustomResourceDefinition{}
	if err := u.client.Get(u.t.Context(), client.ObjectKey{Name: name}, crd); err != nil {
		u.t.Fatal(err)
	}
	return crd
}

// olderChart writes a simulated older chart, whose Reservation CRD has no printer columns, and returns its directory.
func olderChart(t *testing.T, dir string) string {
	t.Helper()
	if err := os.CopyFS(dir, os.DirFS(today)); err != nil {
		t.Fatal(err)
	}
	reservations := chart.CustomResourceDefinitions()[0]
	reservations.Spec.Versions[0].AdditionalPrinterColumns = nil
	data, err := yaml.Marshal(reservations)
	if err == nil {
		err = os.WriteFile(filepath.Join(dir, "files/crds/muster.sh_reservations.yaml"), data, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

// volcanosQueues returns Volcano's own Queue CRD, whose status has no conditions.
func volcanosQueues(t *testing.T) string {
	t.Helper()
	queues := chart.CustomResourceDefinitions()[1]
	queues.Labels = map[string]string{"app": "volcano"}
	delete(queues.Spec.Versions[0].Schema.OpenAPIV3Schema.Properties["status"].Properties, "conditions")
	data, err := yaml.Marshal(queues)
	if err != nil {
		t.Fatal(err)
	}
	return strings.TrimSpace(string(data))
}

// remembersLosses reports whether the Reservation CRD has a field that the first chart lacked.
func (u *user) remembersLosses() bool {
	spec := u.definition("reservations.muster.sh").Spec.Versions[0].Schema.OpenAPIV3Schema.Properties["spec"]
	_, known := spec.Properties["lost"]
	return known
}

// outdated returns the CRDs that the chart asks the operators to update.
func (u *user) outdated() string {
	return u.kubectl("get", "deployment", "muster-operators", "-n", namespace, "-o", "jsonpath={.spec.template.spec.containers[0].env[*].value}")
}

// applyJob applies a job as soon as the API server serves its kind, which is shortly after the CRD is created.
func (u *user) applyJob(ctx context.Context, file string) {
	u.t.Helper()
	err := wait.PollUntilContextCancel(ctx, 100*time.Millisecond, true, func(context.Context) (bool, error) {
		out, err := u.run(u.local, "kubectl", "apply", "-f", file)
		if strings.Contains(out, "no matches for kind") {
			return false, nil
		}
		return err == nil, err
	})
	if err != nil {
		u.t.Fatal(err)
	}
}

// bringDefinitions stands in for the operators' pod. It runs the operators with the chart's permissions and environment
// variable until the CRDs are up to date.
func (u *user) bringDefinitions(ctx context.Context) {
	u.t.Helper()
	admin, err := clientcmd.LoadFromFile(u.cluster.Kubeconfig())
	if err != nil {
		u.t.Fatal(err)
	}
	for _, who := range admin.AuthInfos {
		who.Impersonate = "system:serviceaccount:" + namespace + ":muster-operators"
	}
	kubeconfig := filepath.Join(u.t.TempDir(), "operators.yaml")
	if err := clientcmd.WriteToFile(*admin, kubeconfig); err != nil {
		u.t.Fatal(err)
	}
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	operators := exec.CommandContext(ctx, u.local, "muster-operators", "--kubeconfig="+kubeconfig, "--secure-port=0", "--health-port=0", "--leader-elect=false")
	outdated := u.outdated()
	generations := func() []string {
		get := []string{"get", "crd", "-o", "custom-columns=:.metadata.generation", "--no-headers"}
		return strings.Fields(u.kubectl(append(get, strings.Split(outdated, ",")...)...))
	}
	before := generations()
	operators.Env = append(os.Environ(), "MUSTER_OUTDATED_DEFINITIONS="+outdated)
	operators.Stdout, operators.Stderr = u.t.Output(), u.t.Output()
	if err := operators.Start(); err != nil {
		u.t.Fatal(err)
	}
	err = wait.PollUntilContextCancel(ctx, 100*time.Millisecond, true, func(context.Context) (bool, error) {
		allChanged := true
		for i, generation := range generations() {
			allChanged = allChanged && generation != before[i]
		}
		return allChanged && u.remembersLosses(), nil
	})
	if err != nil {
		u.t.Errorf("wait until the operators update the CRDs: %v", err)
	}
	stop()
	_ = operators.Wait() // it was killed
}

// platformChart writes the parent chart from the installation guide, and returns its directory.
func platformChart(t *testing.T, dir string) string {
	t.Helper()
	if err := os.CopyFS(filepath.Join(dir, "crds"), os.DirFS(filepath.Join(today, "files/crds"))); err != nil {
		t.Fatal(err)
	}
	muster, err := filepath.Abs(today)
	if err != nil {
		t.Fatal(err)
	}
	for name, content := range map[string]string{
		"Chart.yaml": "apiVersion: v2\nname: platform\nversion: 0.1.0\n" +
			"dependencies: [{name: muster, version: '>=0.1.0', repository: 'file://" + muster + "'}]\n",
		"values.yaml": "cpu: 4\n",
		"templates/queue.yaml": "apiVersion: scheduling.volcano.sh/v1beta1\nkind: Queue\nmetadata: {name: team-a}\n" +
			"spec: {capability: {cpu: {{ .Values.cpu }}}}\n",
	} {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// deleteDefinitions deletes the chart's CRDs. It lists their objects first, which makes the API server initialize its caches. If
// Kubernetes' finalizer finds a cache that is not ready, it can lose its retry, and the CRD stays until the next resync.
func (u *user) deleteDefinitions() {
	u.t.Helper()
	crds := filepath.Join(today, "crds")
	names := strings.Fields(u.kubectl("get", "-f", crds, "--output=jsonpath={.items[*].metadata.name}"))
	u.kubectl("get", strings.Join(names, ","), "--all-namespaces", "--chunk-size=0") // A list in chunks would bypass the cache.
	u.kubectl("delete", "-f", crds)
}
