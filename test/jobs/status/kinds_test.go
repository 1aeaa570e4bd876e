package status

import (
	"cmp"
	"fmt"
	"strings"

	"muster.sh/muster/internal/dev/machineimage"
	"muster.sh/muster/internal/dev/sparkdist"
	"muster.sh/muster/internal/job/cause"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/job/jobview/jobviewtest"
)

// column describes how the mishaps apply to one workload kind.
type column struct {
	kind *jobview.Kind
	// runs is the kind of the runs of a schedule. The views are checked for the first run.
	runs *jobview.Kind
	// manifest returns a workload with a mishap.
	manifest func(name string, m *jobviewtest.Mishap) string
	// impossible gives the reason for each mishap that the kind cannot have.
	impossible map[string]string
	// differences adapt a mishap to the kind.
	differences map[string]func(*jobviewtest.Mishap)
}

const (
	exitCode = "preemption-study"

	driverIsNotRestarted = "Kubernetes never restarts the container of a Spark driver"
	noAnnotations        = "its operator does not pass annotations to the scheduler"
	replacedAtOnce       = "an evicted pod is replaced at once, so the workload keeps no such status"
)

var columns = []column{
	{kind: jobview.BatchJob, manifest: func(name string, m *jobviewtest.Mishap) string {
		return fmt.Sprintf(`{apiVersion: batch/v1, kind: Job, metadata: {name: %s}, spec: %s}`, name, jobSpec(m))
	}},
	{kind: jobview.TensorFlow, manifest: func(name string, m *jobviewtest.Mishap) string {
		return fmt.Sprintf(`{apiVersion: kubeflow.org/v1, kind: TFJob, metadata: {name: %s, labels: {%s}, annotations: {%s}},
  spec: {tfReplicaSpecs: {Worker: {replicas: 1, restartPolicy: %s, template: %s}}}}`,
			name, m.Labels, m.Annotations, restartPolicy(m), podTemplate(m, "tensorflow"))
	}},
	{kind: jobview.Spark, manifest: sparkApplication, impossible: map[string]string{"crash-loop": driverIsNotRestarted}, differences: inSpark},
	{kind: jobview.Submitted, manifest: sparkApplication, impossible: map[string]string{"crash-loop": driverIsNotRestarted}},
	{
		kind: jobview.SparkConnect,
		manifest: func(name string, m *jobviewtest.Mishap) string {
			return fmt.Sprintf(`{apiVersion: sparkoperator.k8s.io/v1alpha1, kind: SparkConnect, metadata: {name: %s, labels: {%s}},
  spec: {%s, server: {template: %s}, executor: {instances: 1}}}`, name, m.Labels, sparkSettings(m), podTemplate(m, sparkContainer))
		},
		impossible: map[string]string{"crash-loop": driverIsNotRestarted, "eviction": replacedAtOnce},
		differences: map[string]func(*jobviewtest.Mishap){
			"healthy": func(m *jobviewtest.Mishap) { m.Script = "exec python3 -m http.server 15002" },
			// A server that fails is submitted again.
			"memory": func(m *jobviewtest.Mishap) { m.State, m.Reason, m.MessagePart = jobview.PhaseRunning, "", "OOMKilled" },
			exitCode: func(m *jobviewtest.Mishap) {
				m.State, m.Reason, m.NeedsAction, m.MessagePart = jobview.PhaseRunning, "", false, "code 3: ValueError"
			},
		},
	},
	{kind: jobview.Schedule, runs: jobview.BatchJob, manifest: func(name string, m *jobviewtest.Mishap) string {
		return fmt.Sprintf(`{apiVersion: batch/v1, kind: CronJob, metadata: {name: %s},
  spec: {schedule: "* * * * *", concurrencyPolicy: Forbid, failedJobsHistoryLimit: 100, jobTemplate: {spec: %s}}}`, name, jobSpec(m))
	}},
	{
		kind: jobview.SparkSchedule, runs: jobview.Spark,
		manifest: func(name string, m *jobviewtest.Mishap) string {
			return fmt.Sprintf(`{apiVersion: sparkoperator.k8s.io/v1beta2, kind: ScheduledSparkApplication, metadata: {name: %s},
  spec: {schedule: "* * * * *", concurrencyPolicy: Forbid, failedRunHistoryLimit: 100, template: %s}}`, name, sparkSpec(m))
		},
		impossible: map[string]string{"crash-loop": driverIsNotRestarted}, differences: inSpark,
	},
	{
		kind: jobview.Notebook,
		manifest: func(name string, m *jobviewtest.Mishap) string {
			return server("Notebook", name, m, "image: "+m.ImageOr(sparkdist.NotebookImage), cmp.Or(m.Volume, "home: {ephemeral: true}"))
		},
		impossible: map[string]string{
			"secret-volume": "it cannot mount a Secret", "crash-loop": "a server that fails at startup is not restarted",
			"annotation": noAnnotations, "eviction": replacedAtOnce,
		},
		differences: map[string]func(*jobviewtest.Mishap){
			"image": misspelled,
			"secret": func(m *jobviewtest.Mishap) {
				m.Container = "env: [{name: A, valueFrom: {secretKeyRef: {name: db, key: a}}}]"
			},
			"claim": func(m *jobviewtest.Mishap) { m.Container, m.Volume = "", "home: {claimName: data}" },
			"memory": func(m *jobviewtest.Mishap) {
				m.Container, m.MessagePart = "resources: {limits: {memory: 32Mi}}", "memory"
			},
			exitCode: func(m *jobviewtest.Mishap) { m.Container, m.MessagePart = "server: rstudio", "rserver" }, // The image lacks it.
		},
	},
	{
		kind: jobview.Microservice,
		manifest: func(name string, m *jobviewtest.Mishap) string {
			return server("Microservice", name, m, "image: "+m.ImageOr(sparkdist.NotebookImage), fmt.Sprintf("command: [sh, -c, %q]", m.Script))
		},
		impossible: map[string]string{
			"claim": "it has no persistent volumes", exitCode: "a container that exits is restarted, which is the crash loop",
			"annotation": noAnnotations, "eviction": replacedAtOnce,
		},
		differences: map[string]func(*jobviewtest.Mishap){
			"image":         misspelled,
			"secret-volume": func(m *jobviewtest.Mishap) { m.Container = "files: [{path: /data/key, secret: {name: tls, key: key}}]" },
			"memory":        func(m *jobviewtest.Mishap) { m.State, m.Reason = jobview.PhaseRunning, "" }, // It is restarted.
			// Without queues.bindNamespaces, only the pods of a service that names a queue get a verdict.
			"too-big": func(m *jobviewtest.Mishap) { m.Labels = "muster.sh/queue: home" },
		},
	},
	{
		kind: jobview.LightVM,
		manifest: func(name string, m *jobviewtest.Mishap) string {
			return server("LightVM", name, m, "image: "+m.ImageOr(machineimage.Local), cmp.Or(m.Volume, "disk: {ephemeral: true}"))
		},
		impossible: map[string]string{
			"secret": "it has no environment variables", "key": "it has no environment variables",
			"crash-loop": "a system that fails to boot is not restarted", "memory": "a process that runs out of memory does not stop the VM",
			"annotation": noAnnotations, "eviction": replacedAtOnce,
		},
		differences: map[string]func(*jobviewtest.Mishap){
			"image":         misspelled,
			"secret-volume": func(m *jobviewtest.Mishap) { m.Container, m.Volume = "sshKeys: tls", "" },
			"claim":         func(m *jobviewtest.Mishap) { m.Container, m.Volume = "", "disk: {claimName: data}" },
			exitCode:        func(m *jobviewtest.Mishap) { m.Image, m.MessagePart = sparkdist.NotebookImage, "init" }, // The image has no system.
		},
	},
}

// misspelled names an image that the kubelet rejects without asking a registry. These kinds have no imagePullPolicy.
func misspelled(m *jobviewtest.Mishap) { m.Image, m.MessagePart = "BusyBox:1.37", "BusyBox:1.37" }

// inSpark has the messages that the Spark operator words differently.
var inSpark = map[string]func(*jobviewtest.Mishap){
	"memory": func(m *jobviewtest.Mishap) { m.MessagePart = "OOMKilled" },
	exitCode: func(m *jobviewtest.Mishap) { m.MessagePart = "code 3: ValueError" },
}

func restartPolicy(m *jobviewtest.Mishap) string {
	if m.Restarts {
		return "OnFailure"
	}
	return "Never"
}

func podTemplate(m *jobviewtest.Mishap, container string) string {
	return fmt.Sprintf(`{metadata: {labels: {%s}, annotations: {%s}}, spec: {restartPolicy: %s, terminationGracePeriodSeconds: 0, volumes: [%s],
  containers: [{name: %s, image: %q, imagePullPolicy: Never, terminationMessagePolicy: FallbackToLogsOnError, command: [sh, -c, %q], %s}]}}`,
		m.Labels, m.Annotations, restartPolicy(m), m.Volume, container, m.ImageOr(sparkdist.NotebookImage), m.Script, m.Container)
}

func jobSpec(m *jobviewtest.Mishap) string {
	retries := 0
	if m.Restarts {
		retries = 100
	}
	return fmt.Sprintf(`{backoffLimit: %d, template: %s}`, retries, podTemplate(m, "tensorflow"))
}

const sparkContainer = "spark-kubernetes-driver"

// sparkSettings returns the fields that applications and Connect servers share. The driver runs the script of the
// mishap instead of a JVM, and Spark takes its resources from the settings instead of the template.
func sparkSettings(m *jobviewtest.Mishap) string {
	cpus := "10m"
	if m.Cause == cause.NeverFits {
		cpus = "400"
	}
	return fmt.Sprintf(`sparkVersion: 4.0.0, image: %q, sparkConf: {spark.kubernetes.container.image.pullPolicy: Never,
  spark.kubernetes.driver.request.cores: %q, spark.driver.memory: 32m, spark.driver.memoryOverhead: 32m,
  spark.kubernetes.executor.request.cores: 1m, spark.executor.memory: 450m, spark.executor.memoryOverhead: 1m}`,
		m.ImageOr(sparkdist.NotebookImage), cpus)
}

func sparkSpec(m *jobviewtest.Mishap) string {
	return fmt.Sprintf(`{type: Scala, mode: cluster, mainClass: Pi, mainApplicationFile: "local:///pi.jar", %s,
  driver: {template: %s}, executor: {instances: 1}}`, sparkSettings(m), podTemplate(m, sparkContainer))
}

func sparkApplication(name string, m *jobviewtest.Mishap) string {
	return fmt.Sprintf(`{apiVersion: sparkoperator.k8s.io/v1beta2, kind: SparkApplication, metadata: {name: %s}, spec: %s}`, name, sparkSpec(m))
}

// server returns a workload of one of Muster's own kinds, whose spec has fields of a container.
func server(kind, name string, m *jobviewtest.Mishap, fields ...string) string {
	if queue := m.QueueOr(""); queue != "" {
		fields = append(fields, "queue: "+queue)
	}
	if !strings.HasPrefix(m.Container, "resources:") {
		fields = append(fields, "resources: {requests: {cpu: 10m, memory: 256Mi}}")
	}
	return fmt.Sprintf(`{apiVersion: muster.sh/v1alpha1, kind: %s, metadata: {name: %s}, spec: {%s, %s}}`, kind, name, strings.Join(fields, ", "), m.Container)
}
