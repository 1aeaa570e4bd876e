package cli

import (
	"archive/zip"
	"bytes"
	"cmp"
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/pflag"

	"muster.sh/muster/cli/internal/clitest"
)

const streamManifest = `{apiVersion: sparkoperator.k8s.io/v1beta2, kind: SparkApplication, metadata: {name: stream}, spec: {type: Python,
 sparkVersion: 4.0.4, image: "spark:4.0.4", mainApplicationFile: "local:///a.py", driver: {env: [{name: DAY, value: old}]}, executor: {memory: 1g, instances: 1}}}`

func TestEverySparkFlagHasAnEffectOrAMessage(t *testing.T) {
	cmd, _, _ := NewRoot("muster").Find([]string{"submit", "spark"})
	for _, rest := range [][]string{{"-f", clitest.WriteFile(t, "app.yaml", "---\n"+streamManifest)}, {"local:///a.py"}} {
		submit := func(flags ...string) (string, error) {
			return runWithoutKubeconfig(t, "", slices.Concat([]string{"submit", "spark", "--dry-run", "--name=a", "--image=spark:4.0.4"}, flags, rest)...)
		}
		base, err := submit()
		if err != nil {
			t.Fatal(err)
		}
		cmd.LocalFlags().VisitAll(func(flag *pflag.Flag) {
			if slices.Contains([]string{"dry-run", "wait", "replace", "update", "recursive"}, flag.Name) {
				return // These flags do not change the manifest.
			}
			if got, err := submit("--" + flag.Name + "=" + cmp.Or(flag.NoOptDefVal, "7")); err == nil && got == base {
				t.Errorf("--%s is dropped silently beside %s", flag.Name, rest[0])
			}
		})
	}
}

func requireParts(t *testing.T, args []string, parts ...string) {
	t.Helper()
	out, err := runWithoutKubeconfig(t, "", append([]string{"submit", "spark", "--dry-run"}, args...)...)
	for _, part := range parts {
		if text, absent := strings.CutPrefix(part, "!"); err != nil || strings.Contains(out, text) == absent {
			t.Fatalf("want %q, got the error %v and\n%s", part, err, out)
		}
	}
}

func TestADryRunNamesTheSourceOfEachDefault(t *testing.T) {
	settings := map[string]string{
		"kube-public": "spark.kubernetes.container.image spark:4.0.4\nspark.sql.shuffle.partitions 8\nspark.executor.memory 2g",
		"team": "spark.kubernetes.executor.container.image gpu:4.0.4\nspark.sql.shuffle.partitions 16\nspark.ssl.keyPassword hunter2\n" +
			"spark.kubernetes.authenticate.driver.serviceAccountName etl",
	}
	mux := http.NewServeMux()
	mux.HandleFunc("/api/v1/namespaces/{namespace}/configmaps/muster-spark-defaults", func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(w, `{"apiVersion": "v1", "kind": "ConfigMap", "data": {"spark-defaults.conf": %q}}`, settings[r.PathValue("namespace")])
	})
	server := httptest.NewServer(mux)
	defer server.Close()
	manifest, notes, err := runWithKubeconfig(t, kubeconfigFor(server.URL), "submit", "spark", "--dry-run", "--executor-memory=4g", "missing.py")
	if err != nil || strings.Contains(manifest+notes, "hunter2") || strings.Contains(notes, "spark.executor.memory") {
		t.Fatalf("got the error %v, or a secret or overridden default:\n%s%s", err, manifest, notes)
	}
	for _, want := range []string{
		"\n  image: spark:4.0.4", "\n    image: gpu:4.0.4", "cannot read the local file missing.py", "use spec.driver.serviceAccount",
		"container.image=spark:4.0.4 is a default from ConfigMap kube-public/", "partitions=16 is a default from ConfigMap team/",
	} {
		if !strings.Contains(manifest+notes, want) {
			t.Errorf("want %q in\n%s%s", want, manifest, notes)
		}
	}
}

func TestPastedSettingsThatCannotWorkGetAWarning(t *testing.T) {
	requireParts(t, strings.Fields("--image=spark:4.0.4 --master=yarn --queue=root.default -c spark.kubernetes.driver.pod.featureSteps=a.B a.py"),
		"the namespace's queue", "!queue: default", "may reject the application")
}

func TestFlagsOverrideAManifest(t *testing.T) {
	requireParts(t, []string{
		"-f", clitest.WriteFile(t, "app.yaml", "---\n"+streamManifest), "--image=other:4.3.0", "--queue=prod", "--num-executors=9", "-c", "spark.executor.memory=8g",
		"-c", "spark.kubernetes.driverEnv.DAY=new", "--", "--day", "monday",
	}, "- --day", "- monday", "!value: old", "name: stream", "image: other:4.3.0", "sparkVersion: 4.3.0", "queue: prod", "instances: 9", "spark.executor.memory: 8g", "!memory: 1g", "!Warning")
}

func TestSettingsOverrideTheMapsOfAManifest(t *testing.T) {
	manifest := strings.Replace(streamManifest, "driver: {", "nodeSelector: {pool: file}, dynamicAllocation: {enabled: true}, driver: {labels: {a: file}, ", 1)
	requireParts(t, []string{
		"-f", clitest.WriteFile(t, "app.yaml", "---\n"+manifest), "-c", "spark.dynamicAllocation.enabled=false",
		"-c", "spark.kubernetes.node.selector.pool=flag", "-c", "spark.kubernetes.driver.label.a=flag",
	}, "!: file", "!enabled: true", "!Warning")
}

func TestALineForYARNIsTranslated(t *testing.T) {
	var jar bytes.Buffer
	archive := zip.NewWriter(&jar)
	file, _ := archive.Create("META-INF/MANIFEST.MF")
	fmt.Fprint(file, "Manifest-Version: 1.0\r\nMain-Class: com.exa\r\n mple.Load\r\n")
	if err := archive.Close(); err != nil {
		t.Fatal(err)
	}
	library := clitest.WriteFile(t, "library.jar", "")
	requireParts(t, append(strings.Fields("--image spark:4.0.4 --master yarn --deploy-mode cluster -c spark.yarn.queue=root.etl -c spark.yarn.maxAppAttempts=3 "+
		"-c spark.yarn.appMasterEnv.DAY=1 -c spark.shuffle.service.enabled=true -c spark.yarn.tags=a --files hdfs:///a#b,no-such"),
		"-c", "spark.jars="+filepath.Dir(library)+"/lib*.jar",
		"-c", "spark.kubernetes.driver.podTemplateFile="+clitest.WriteFile(t, "pod.yaml", "\ufeffspec:\r\n  nodeSelector: {pool: drivers}\r\n  nodeselector: {}\r\n"),
		clitest.WriteFile(t, "load.jar", jar.String()),
	), "has an alias", "local file no-such", "mainClass: com.example.Load", "queue: etl", "onFailureRetries: 2", "driverEnv.DAY:", "shuffleTracking.enabled:", "!service.enabled:",
		"[spark.yarn.tags] has no effect", "- "+library, "pool: drivers", "!podTemplateFile", `"spec.nodeselector" has no effect`)
}

func TestAPropertiesFileForYARNIsTranslated(t *testing.T) {
	file := clitest.WriteFile(t, "spark.conf", "spark.master yarn\nspark.yarn.appMasterEnv.DAY 1\nspark.yarn.queue etl\n")
	requireParts(t, []string{"--image=spark:4.0.4", "--properties-file", file, "local:///a.py"}, "driverEnv.DAY:", "[spark.yarn.queue] has no effect")
}
