package submit

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"

	sparkv1beta2 "github.com/kubeflow/spark-operator/v2/api/v1beta2"
	"github.com/spf13/pflag"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/input/quantity"
	"muster.sh/muster/internal/spark/defaults"
	"muster.sh/muster/internal/spark/plan"
	"muster.sh/muster/internal/spark/sparkspec"
)

// sparkFlags holds the flags of "muster submit spark", which have the same names as in spark-submit.
type sparkFlags struct {
	name, class, image, version, queue, account, proxyUser string
	properties                                             string
	conf, extraProperties                                  []string
	jars, files, pyFiles, archives                         []string
	packages, repositories, excluded                       []string
	driverMemory, executorMemory, maxMemory, restart       string
	driverCores, executorCores, executors, totalCores      int32
	retries                                                int32
	loadDefaults, supervise, verbose                       bool

	set      *pflag.FlagSet
	warnings []string
}

// settingFlags maps flags of spark-submit to the settings that they stand for.
var settingFlags = map[string]string{
	"master": "spark.master", "deploy-mode": "spark.submit.deployMode",
	"driver-java-options": "spark.driver.extraJavaOptions", "driver-class-path": "spark.driver.extraClassPath",
	"driver-library-path": "spark.driver.extraLibraryPath", "principal": "spark.kerberos.principal", "keytab": "spark.kerberos.keytab",
}

// otherCommands maps the flags with which spark-submit submits nothing to their replacements.
var otherCommands = map[string]string{
	"kill": `run "muster cancel NAME"`, "status": `run "muster status NAME"`, "version": `run "muster version", or set --spark-version`,
	"remote": "run a Spark Connect client directly",
}

func (f *sparkFlags) add(flags *pflag.FlagSet) {
	f.set = flags
	flags.StringVar(&f.name, "name", "", "name of the application (default: the file name with a random suffix)")
	flags.StringVar(&f.class, "class", "", "main class (default: the Main-Class of a local JAR)")
	flags.StringVar(&f.image, "image", "", "container image for the driver and executors (default: spark.kubernetes.container.image)")
	flags.StringVar(&f.version, "spark-version", "", "version of Spark in the image (default: the version in the image tag)")
	flags.StringVar(&f.queue, "queue", "", "queue that the application is charged to")
	flags.StringVar(&f.account, "service-account", "", "service account of the driver")
	flags.StringVar(&f.properties, "properties-file", "", "file with Spark settings")
	flags.StringArrayVarP(&f.conf, "conf", "c", nil, "Spark setting as KEY=VALUE (repeatable)")
	flags.StringSliceVar(&f.jars, "jars", nil, "comma-separated list of JARs")
	flags.StringSliceVar(&f.files, "files", nil, "comma-separated list of files")
	flags.StringSliceVar(&f.pyFiles, "py-files", nil, "comma-separated list of Python files")
	flags.StringSliceVar(&f.archives, "archives", nil, "comma-separated list of archives")
	flags.StringSliceVar(&f.packages, "packages", nil, "comma-separated list of Maven coordinates")
	flags.StringSliceVar(&f.repositories, "repositories", nil, "comma-separated list of repositories for --packages")
	flags.StringSliceVar(&f.excluded, "exclude-packages", nil, "comma-separated list of packages to exclude")
	flags.StringVar(&f.driverMemory, "driver-memory", "", "memory of the driver, such as 512m")
	flags.StringVar(&f.executorMemory, "executor-memory", "", "memory of each executor, such as 2g")
	flags.Int32Var(&f.driverCores, "driver-cores", 0, "cores of the driver")
	flags.Int32Var(&f.executorCores, "executor-cores", 0, "cores of each executor")
	flags.Int32Var(&f.executors, "num-executors", 0, "number of executors")
	flags.StringVar(&f.maxMemory, "max-memory", "", "after an out-of-memory failure, retry with larger pods up to this size, such as 16g")
	flags.StringVar(&f.restart, "restart-policy", "", "when to run the application again: Never, OnFailure or Always")
	flags.Int32Var(&f.retries, "retries", 0, "number of retries after failures (default: 3 with --restart-policy OnFailure)")

	rare := pflag.NewFlagSet("", pflag.ContinueOnError) // The help refers to spark-submit for these flags.
	rare.StringVar(&f.proxyUser, "proxy-user", "", "")
	rare.StringArrayVar(&f.extraProperties, "extra-properties-file", nil, "")
	rare.BoolVar(&f.loadDefaults, "load-spark-defaults", false, "")
	rare.Int32Var(&f.totalCores, "total-executor-cores", 0, "")
	rare.BoolVar(&f.supervise, "supervise", false, "")
	rare.BoolVarP(&f.verbose, "verbose", "v", false, "")
	for _, name := range slices.AppendSeq(slices.Collect(maps.Keys(settingFlags)), maps.Keys(otherCommands)) {
		rare.String(name, "", "")
	}
	rare.Lookup("version").NoOptDefVal = "true"
	rare.VisitAll(func(flag *pflag.Flag) { flag.Hidden = true })
	flags.String("master", "", "with yarn, translate the settings for YARN")
	flags.String("deploy-mode", "", "the driver always runs in the cluster")
	flags.AddFlagSet(rare) // It skips the flags that exist.
}

func (f *sparkFlags) warnf(format string, args ...any) {
	f.warnings = append(f.warnings, fmt.Sprintf(format, args...))
}

func (f *sparkFlags) refuseOtherCommands() error {
	for _, name := range slices.Sorted(maps.Keys(otherCommands)) {
		if f.set.Changed(name) {
			return fmt.Errorf("--%s submits no application: %s", name, otherCommands[name])
		}
	}
	return nil
}

// apply overrides an application with the Spark settings in conf, and then with the flags.
func (f *sparkFlags) apply(app *sparkv1beta2.SparkApplication, conf map[string]string) error {
	spec, conf := &app.Spec, maps.Clone(conf)
	f.applyName(app, conf)
	app.Namespace = cmp.Or(conf[keyNamespace], app.Namespace)
	delete(conf, keyNamespace)
	f.applyImage(spec, conf)
	sparkspec.Override(spec, conf)
	override(&spec.MainClass, f.class)
	override(&spec.ProxyUser, f.proxyUser)
	override(&spec.Driver.ServiceAccount, f.account)
	for field, list := range map[*[]string][]string{
		&spec.Deps.Jars: f.jars, &spec.Deps.Files: f.files, &spec.Deps.PyFiles: f.pyFiles, &spec.Deps.Archives: f.archives,
		&spec.Deps.Packages: f.packages, &spec.Deps.Repositories: f.repositories, &spec.Deps.ExcludePackages: f.excluded,
	} {
		if len(list) > 0 {
			*field = slices.Clone(list)
		}
	}
	if f.queue != "" {
		spec.BatchSchedulerOptions = cmp.Or(spec.BatchSchedulerOptions, &sparkv1beta2.BatchSchedulerConfiguration{})
		spec.BatchSchedulerOptions.Queue = &f.queue
	}
	if f.maxMemory != "" {
		if _, err := plan.ParseMaxMemory(f.maxMemory); err != nil {
			return fmt.Errorf("--max-memory: %w", err)
		}
		metav1.SetMetaDataAnnotation(&app.ObjectMeta, v1alpha1.MaxMemoryAnnotation, f.maxMemory)
	}
	f.applySizes(spec)
	for key, field := range sparkspec.OverridingFields(spec) { // A flag that replaces a single value needs no warning.
		if _, isList := field.(*[]string); !isList && conf[key] != "" && !reflect.ValueOf(field).Elem().IsZero() {
			delete(spec.SparkConf, key)
		}
	}
	return f.applyRestartPolicy(&spec.RestartPolicy)
}

// override sets an optional field, unless the value is zero.
func override[T comparable](field **T, value T) {
	var none T
	if value != none {
		*field = &value
	}
}

func (f *sparkFlags) applyName(app *sparkv1beta2.SparkApplication, conf map[string]string) {
	if f.name == "" && app.Name+app.GenerateName != "" {
		return
	}
	shown := cmp.Or(f.name, conf[keyAppName])
	app.Name, app.GenerateName = objectName(shown, ptr.Deref(app.Spec.MainApplicationFile, "")), ""
	if delete(conf, keyAppName); shown != "" && app.Name != shown {
		conf[keyAppName] = shown // The Spark UI and the history server show this name.
	}
}

func (f *sparkFlags) applyImage(spec *sparkv1beta2.SparkApplicationSpec, conf map[string]string) {
	if image := cmp.Or(f.image, conf[defaults.ImageKey]); image != "" {
		spec.Image, spec.Driver.Image, spec.Executor.Image = &image, nil, nil
		if version, err := SparkVersion("", image); err == nil {
			spec.SparkVersion = version
		}
	}
	delete(conf, defaults.ImageKey)
	spec.SparkVersion = cmp.Or(f.version, spec.SparkVersion)
}

func (f *sparkFlags) applySizes(spec *sparkv1beta2.SparkApplicationSpec) {
	override(&spec.Driver.Memory, f.memory(f.driverMemory))
	override(&spec.Executor.Memory, f.memory(f.executorMemory))
	override(&spec.Driver.Cores, f.driverCores)
	override(&spec.Executor.Cores, f.executorCores)
	override(&spec.Executor.Instances, f.executors)
	if f.driverCores != 0 && spec.Driver.CoreRequest != nil || f.executorCores != 0 && spec.Executor.CoreRequest != nil {
		f.warnf("the number of cores does not change the CPU request, because the manifest sets coreRequest")
	}
	switch {
	case f.totalCores != 0 && f.executors != 0:
		f.warnf("--total-executor-cores is ignored: --num-executors overrides it")
	case f.totalCores != 0:
		cores, _ := strconv.ParseInt(spec.SparkConf["spark.executor.cores"], 10, 32) // The operator reports an invalid number.
		spec.Executor.Instances = new(max(f.totalCores/max(ptr.Deref(spec.Executor.Cores, int32(cores)), 1), 1))
		f.warnf("--total-executor-cores was taken as --num-executors %d", *spec.Executor.Instances)
	}
	for _, name := range []string{"driver-cores", "executor-cores", "num-executors"} {
		if flag := f.set.Lookup(name); flag.Changed && flag.Value.String() == "0" {
			f.warnf("--%s 0 is ignored: use at least 1", name)
		}
	}
}

// memory returns a size in Spark's format. The operator reports invalid sizes.
func (f *sparkFlags) memory(text string) string {
	if size, ok := quantity.SparkSize(text); ok && size != text {
		f.warnf("%q was taken as %s", text, size)
		return size
	}
	if mebibytes, err := strconv.Atoi(text); err == nil {
		f.warnf("memory size %q has no unit, so it means %d MiB: use a value such as 512m or 4g", text, mebibytes)
	}
	return text
}

func (f *sparkFlags) applyRestartPolicy(policy *sparkv1beta2.RestartPolicy) error {
	const defaultRetries int32 = 3
	types := []sparkv1beta2.RestartPolicyType{
		sparkv1beta2.RestartPolicyOnFailure, sparkv1beta2.RestartPolicyAlways, sparkv1beta2.RestartPolicyNever,
	}
	name, counted := cmp.Or(f.restart, string(types[0])), f.set.Changed("retries")
	i := slices.IndexFunc(types, func(t sparkv1beta2.RestartPolicyType) bool { return strings.EqualFold(string(t), name) })
	switch {
	case f.restart == "" && !f.supervise && !counted:
		return nil
	case i < 0:
		return fmt.Errorf("invalid --restart-policy %q: use Never, OnFailure or Always", f.restart)
	case counted && (i > 0 || f.retries < 0):
		return errors.New("--retries must not be negative, and applies only to --restart-policy OnFailure")
	case counted:
		policy.OnFailureRetries = &f.retries
	case i == 0:
		policy.OnFailureRetries = cmp.Or(policy.OnFailureRetries, new(defaultRetries))
	}
	policy.Type = types[i]
	return nil
}
