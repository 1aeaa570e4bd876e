package livy

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"net/http"
	"regexp"
	"strings"

	"github.com/google/uuid"
	sparkv1beta2 "github.com/kubeflow/spark-operator/v2/api/v1beta2"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/notebooks-api/auth"
	"muster.sh/muster/notebooks-api/jobs"
	"muster.sh/muster/notebooks-api/problem"
	"muster.sh/muster/notebooks-api/spark/sparkimage"
)

// finishedTTLSeconds is how long an application is kept after it ends: one day. Livy also expires its sessions, and its
// clients do not delete finished ones.
const finishedTTLSeconds = 24 * 60 * 60

// Livy users write these settings in Spark's configuration. The server moves the settings to SparkApplication fields,
// which cluster policies can check.
const (
	namespaceKey = "spark.kubernetes.namespace"
	queueKey     = "spark.yarn.queue"
)

func settingFields(spec *sparkv1beta2.SparkApplicationSpec) map[string]**string {
	return map[string]**string{
		sparkimage.Key: &spec.Image,
		"spark.kubernetes.driver.container.image":                   &spec.Driver.Image,
		"spark.kubernetes.executor.container.image":                 &spec.Executor.Image,
		"spark.kubernetes.authenticate.driver.serviceAccountName":   &spec.Driver.ServiceAccount,
		"spark.kubernetes.authenticate.executor.serviceAccountName": &spec.Executor.ServiceAccount,
		"spark.kubernetes.container.image.pullPolicy":               &spec.ImagePullPolicy,
	}
}

// application converts a Livy request to a SparkApplication.
func (a *API) application(ctx context.Context, r *Application) (*sparkv1beta2.SparkApplication, error) {
	caller := auth.From(ctx)
	if proxyUser := string(r.ProxyUser); proxyUser != "" && proxyUser != caller.Name {
		return nil, problem.New(http.StatusForbidden, fmt.Sprintf("proxyUser is %.60q, but you are %s", proxyUser, caller.Name),
			"Omit proxyUser. An application always runs with the permissions of its submitter.")
	}
	conf := maps.Clone(a.defaults)
	if conf == nil {
		conf = map[string]string{}
	}
	for key, value := range r.Conf {
		conf[key] = string(value)
	}
	a.jobs.SparkDefaults(ctx, cmp.Or(conf[namespaceKey], caller.Home())).AddImage(conf)
	app := &sparkv1beta2.SparkApplication{
		TypeMeta:   metav1.TypeMeta{APIVersion: sparkv1beta2.SchemeGroupVersion.String(), Kind: "SparkApplication"},
		ObjectMeta: metav1.ObjectMeta{Namespace: conf[namespaceKey], GenerateName: objectName(string(r.Name)) + "-", Labels: map[string]string{}},
		Spec: sparkv1beta2.SparkApplicationSpec{
			Mode: sparkv1beta2.DeployModeCluster, SparkConf: conf, TimeToLiveSeconds: ptr.To[int64](finishedTTLSeconds),
			Deps: sparkv1beta2.Dependencies{Jars: texts(r.Jars), PyFiles: texts(r.PyFiles), Files: texts(r.Files), Archives: texts(r.Archives)},
		},
	}
	spec := &app.Spec
	spec.Driver.Memory, spec.Driver.Cores = optional(string(r.DriverMemory)), optional(int32(r.DriverCores))
	spec.Executor.Memory, spec.Executor.Cores = optional(string(r.ExecutorMemory)), optional(int32(r.ExecutorCores))
	if r.NumExecutors != nil {
		spec.Executor.Instances = new(int32(*r.NumExecutors))
	}
	if queue := cmp.Or(string(r.Queue), conf[queueKey]); queue != "" {
		app.Labels[v1alpha1.QueueLabel] = queue
	}
	if name := string(r.Name); name != "" && conf["spark.app.name"] == "" {
		conf["spark.app.name"] = name
	}
	for key, field := range settingFields(spec) {
		*field = optional(conf[key])
		delete(conf, key)
	}
	var err error
	spec.SparkVersion, err = sparkimage.Version(cmp.Or(ptr.Deref(spec.Driver.Image, ""), ptr.Deref(spec.Image, "")), conf)
	for _, key := range []string{namespaceKey, sparkimage.VersionKey, queueKey} {
		delete(conf, key)
	}
	return app, err
}

// optional returns a pointer to value, or nil for the zero value.
func optional[T comparable](value T) *T {
	var zero T
	if value == zero {
		return nil
	}
	return &value
}

func texts(from []text) []string {
	var all []string
	for _, t := range from {
		all = append(all, string(t))
	}
	return all
}

var invalidNameChars = regexp.MustCompile(`[^a-z0-9]+`)

// objectName converts any name to a valid prefix for an object name.
func objectName(name string) string {
	const maxLength = 30
	name = strings.Trim(invalidNameChars.ReplaceAllString(strings.ToLower(name), "-"), "-")
	if name == "" || name[0] < 'a' { // The name of the driver's Service must begin with a letter.
		name = strings.TrimSuffix("livy-"+name, "-")
	}
	return strings.TrimRight(name[:min(maxLength, len(name))], "-")
}

// submit submits an application, and returns its job and Livy ID. Livy clients expect a 31-bit integer. The ID is
// stored on the object, so all replicas know it, even after a restart. Transient errors are retried here, because a
// client's own retry would submit the application again.
func (a *API) submit(ctx context.Context, app *sparkv1beta2.SparkApplication, label, key string) (*jobs.Job, int32, error) {
	id := hashID(auth.From(ctx).Name, key)
	for key == "" {
		random := uuid.NewString()
		id = hashID("", random)
		if _, err := a.find(ctx, label, id); isNotFound(err) {
			key = random
		} else if err != nil {
			return nil, 0, err
		}
	}
	app.Labels[label] = formatID(id)
	manifest, err := json.Marshal(app)
	if err != nil {
		return nil, 0, err
	}
	var job *jobs.Job
	err = retry(ctx, func() (err error) {
		job, err = a.jobs.Submit(ctx, manifest, key)
		return err
	})
	return job, id, err
}

func hashID(user, key string) int32 {
	sum := sha256.Sum256([]byte(user + "\x00" + key))
	return int32(binary.BigEndian.Uint32(sum[:4]) & math.MaxInt32)
}

// livyFields replaces SparkApplication field paths in messages with Livy's field names. The first match wins.
var livyFields = strings.NewReplacer(
	"spec.mainApplicationFile", "file", "spec.mainClass", "className", "spec.arguments", "args", "spec.deps.", "",
	"spec.driver.memory", "driverMemory", "spec.driver.cores", "driverCores",
	"spec.executor.memory", "executorMemory", "spec.executor.cores", "executorCores", "spec.executor.instances", "numExecutors",
	"spec.image", sparkimage.Key, "spec.sparkConf", "conf", "metadata.labels", "queue",
)

func withLivyFieldNames(message string) string { return livyFields.Replace(message) }
