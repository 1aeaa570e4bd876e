package plan

import (
	"fmt"
	"strings"
	"testing"
)

func TestIgnoredFieldsCauseWarnings(t *testing.T) {
	for name, tc := range map[string]struct{ spec, want string }{
		"no warning":                   {"spec: {pythonVersion: '3'}", ""},
		"deprecated failureRetries":    {"spec: {failureRetries: 3}", "spec.restartPolicy.onFailureRetries"},
		"deprecated retryInterval":     {"spec: {retryInterval: 3}", "spec.restartPolicy.onFailureRetryInterval"},
		"an old Python":                {"spec: {pythonVersion: '2'}", "spark.pyspark.python"},
		"another language":             {"spec: {type: Java, mainApplicationFile: 'local:///pi.py'}", "spec.type Java has no effect"},
		"a limit above the request":    {"spec: {executor: {memory: 1g, memoryLimit: 4g}}", "from 1408Mi to 4096Mi"},
		"a limit that is the request":  {"spec: {executor: {memory: 1g, memoryLimit: 1408m}}", ""},
		"resources of a group":         {"spec: {batchSchedulerOptions: {resources: {cpu: 1}}}", "spec.batchSchedulerOptions.resources"},
		"a variable that has a value":  {"spec: {executor: {envVars: {A: b}, env: [{name: A, valueFrom: {fieldRef: {fieldPath: status.hostIP}}}]}}", "spec.executor.env[A]"},
		"a variable of Spark's":        {"spec: {executor: {env: [{name: SPARK_LOCAL_DIRS, value: /a}]}}", "Spark sets the variable itself"},
		"a setting that isn't Spark's": {"spec: {sparkConf: {executor.instances: '20'}}", "spec.sparkConf[executor.instances] has no effect"},
		"resources that Spark replaces": {
			"spec: {driver: {coreLimit: '1', template: {spec: {containers: [{name: a, resources: {requests: {cpu: 1, memory: 1Gi}, limits: {cpu: 1}}}]}}}}",
			"resources in spec.driver.template have no effect for Spark's container (requests.cpu, requests.memory, limits.cpu)"},
		"resources that stay": {
			"spec: {executor: {template: {spec: {containers: [{name: a, resources: {requests: {example.com/a: 1}, limits: {cpu: 1, example.com/a: 1}}}]}}}}", ""},
		"a limit for retries that is reached": {"metadata: {annotations: {muster.sh/max-memory: 1g}}", "already have 1408m"},
		"more memory under Airflow": {
			"{metadata: {annotations: {muster.sh/max-memory: 8g}}, spec: {driver: {labels: {spark_kubernetes_operator: 'True', run_id: r}}}}", "ti.try_number"},
		"an unknown field":               {"metadata: {annotations: {muster.sh/ignored-fields: spec.a has no effect}}", "spec.a has no effect"},
		"a misspelt annotation":          {"metadata: {annotations: {muster.sh/runtme: 1h}}", "did you mean muster.sh/runtime?"},
		"a GPU quantity of zero":         {"spec: {executor: {gpu: {name: nvidia.com/gpu, quantity: 0}}}", "spec.executor.gpu has no effect"},
		"a mount without a volume":       {"spec: {driver: {volumeMounts: [{name: a, mountPath: /a}]}}", "spec.driver.volumeMounts[0] has no effect"},
		"a variable that is given twice": {"spec: {executor: {envVars: {A: b}, env: [{name: A, value: c}]}}", ""},
	} {
		t.Run(name, func(t *testing.T) {
			notes := strings.Join(planned(t, tc.spec).Notes, "; ")
			if !strings.Contains(notes, tc.want) || tc.want == "" && notes != "" {
				t.Errorf("got notes %q, want %q", notes, tc.want)
			}
		})
	}
}

// Kubeflow's webhook appends these variables after all others.
func TestVariablesOfExecutorsWinOverSparksOwn(t *testing.T) {
	props := stored(t, planned(t, `
spec:
  executor:
    envVars: {A: old, B: kept}
    env: [{name: A, value: new}, {name: SPARK_USER, value: me}, {name: C, value: other}]
`))
	for name, want := range map[string]string{"A": "new", "B": "kept", "SPARK_USER": "me", "C": ""} {
		if got := props["spark.executorEnv."+name]; got != want {
			t.Errorf("%s is set to %q, not %q", name, got, want)
		}
	}
}

// Any number of warnings fits in an event, and contains no terminal control characters.
func TestWarningsFitInOneEvent(t *testing.T) {
	app := application(t, "")
	app.Spec.SparkConf = map[string]string{"\x1b[31m": "a"}
	for i := range 100 {
		app.Spec.SparkConf[fmt.Sprintf("executor.setting.%03d", i)] = "a"
	}
	text := Ignored(app, options)
	if len(text) > 1000 || !strings.Contains(text, "executor.setting.000") || !strings.Contains(text, " more") || strings.Contains(text, "\x1b") {
		t.Errorf("got %q", text)
	}
	if text := Ignored(application(t, ""), options); text != "" {
		t.Errorf("got unexpected warnings %q", text)
	}
}
