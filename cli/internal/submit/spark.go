package submit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"regexp"
	"strconv"
	"strings"

	sparkv1beta2 "github.com/kubeflow/spark-operator/v2/api/v1beta2"
	"github.com/spf13/cobra"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/utils/ptr"

	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/internal/input/quantity"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/spark/sparkconf"
	"muster.sh/muster/internal/spark/sparkspec"
)

// sparkFlags holds the flags of "muster submit spark", which have the same names as in spark-submit.
type sparkFlags struct {
	name, class, image, version, queue, account, properties string
	conf                                                    []string
	jars, files, pyFiles, archives                          []string
	packages, repositories, excluded                        []string
	driverMemory, executorMemory                            string
	driverCores, executorCores, executors                   int32
}

func newSparkCommand(c *apiclient.Caller) *cobra.Command {
	s, f := &submission{Caller: c, manifests: manifests{kind: jobview.Spark}}, &sparkFlags{}
	cmd := &cobra.Command{
		Use:   "spark [flags] APPLICATION [ARGUMENT...] | -f FILE",
		Short: "Submit a Spark application",
		Long: `Submit a SparkApplication from spark-submit flags or from a manifest.

The application and its dependencies must be in the image (local://) or have a URL. After "muster login",
local files are uploaded to the server. Without a login, the only local file that is read is the properties file.`,
		Example: `  muster submit spark --image docker.io/library/spark:4.0.4 --num-executors 4 \
    --class org.apache.spark.examples.SparkPi local:///opt/spark/examples/jars/spark-examples.jar 1000
  muster submit spark --wait -f pi.yaml`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(s.files) > 0 {
				if len(args) > 0 {
					return fmt.Errorf("specify either -f or an application, not both: %s", args[0])
				}
				return s.submitFiles(cmd)
			}
			app, warnings, err := f.application(args)
			if err != nil {
				return err
			}
			if s.options.replace && f.name == "" {
				return errors.New("--replace requires the name of the job or schedule: set --name")
			}
			s.warn(cmd, append(warnings, misplacedFlags(args[1:])...))
			if *s.Flags.Namespace != "" {
				app.Namespace = "" // The flag overrides the Spark setting.
			}
			if err := s.uploadFor(cmd.Context(), app); err != nil {
				return err
			}
			fields, err := output.ManifestOf(app)
			if err != nil {
				return err
			}
			return s.submit(cmd, []*unstructured.Unstructured{{Object: fields}})
		},
	}
	f.add(cmd)
	s.addFlags(cmd)
	cmd.Flags().SetInterspersed(false) // Pass all arguments after the application file to the application.
	return cmd
}

// misplacedFlags returns a warning for each argument of the application that was probably meant for muster.
func misplacedFlags(args []string) (warnings []string) {
	for _, arg := range args {
		switch flag, _, _ := strings.Cut(arg, "="); flag {
		case "--dry-run", "--wait", "--after", "--time-limit", "--max-wait", "--schedule", "--time-zone", "--replace", "--gpu-memory":
			warnings = append(warnings, flag+" is passed to the application; to pass it to muster, put it before the application")
		}
	}
	return warnings
}

// uploadFor uploads the local files that an application references, if the user is signed in to Muster's server.
func (s *submission) uploadFor(ctx context.Context, app *sparkv1beta2.SparkApplication) error {
	remote, err := s.Server()
	if remote == nil || err != nil || s.dryRun {
		return err
	}
	namespace, _, err := s.RestConfig()
	if err != nil {
		return err
	}
	return upload(ctx, remote, cmp.Or(app.Namespace, namespace), app)
}

func (f *sparkFlags) add(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringVar(&f.name, "name", "", "name of the application (default: the file name with a random suffix)")
	flags.StringVar(&f.class, "class", "", "main class, for JVM applications")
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
}

// application builds a SparkApplication from the flags and the remaining arguments.
func (f *sparkFlags) application(args []string) (app *sparkv1beta2.SparkApplication, warnings []string, err error) {
	if len(args) == 0 {
		return nil, nil, errors.New("an application is required: specify a JAR, Python or R file as a path in the image (local://) or a URL")
	}
	conf, warnings, err := f.settings()
	if err != nil {
		return nil, nil, err
	}
	image := cmp.Or(f.image, conf["spark.kubernetes.container.image"])
	if image == "" {
		return nil, nil, errors.New("an image is required: set --image")
	}
	version, err := SparkVersion(f.version, image)
	if err != nil {
		return nil, nil, err
	}
	appName := cmp.Or(f.name, conf[keyAppName])
	name := objectName(appName, args[0])
	if appName != "" && name != appName {
		conf[keyAppName] = appName // The Spark UI and the history server show this name.
	} else {
		delete(conf, keyAppName)
	}
	for _, memory := range []*string{&f.driverMemory, &f.executorMemory} { // The operator reports invalid sizes.
		if size, ok := quantity.SparkSize(*memory); ok && size != *memory {
			*memory, warnings = size, append(warnings, fmt.Sprintf("%q was taken as %s", *memory, size))
		} else if mebibytes, err := strconv.Atoi(*memory); err == nil {
			warnings = append(warnings, fmt.Sprintf("memory size %q has no unit, so it means %d MiB: use a value such as 512m or 4g",
				*memory, mebibytes))
		}
	}
	namespace := conf[keyNamespace]
	delete(conf, keyNamespace)
	app = &sparkv1beta2.SparkApplication{
		TypeMeta:   metav1.TypeMeta{APIVersion: sparkv1beta2.SchemeGroupVersion.String(), Kind: jobview.Spark.API},
		ObjectMeta: metav1.ObjectMeta{Name: name, Namespace: namespace},
		Spec: sparkv1beta2.SparkApplicationSpec{
			Type: typeOf(args[0]), Mode: sparkv1beta2.DeployModeCluster, SparkVersion: version, Image: &image,
			MainClass: ptrIfSet(f.class), MainApplicationFile: &args[0], Arguments: args[1:], SparkConf: conf,
			Deps: sparkv1beta2.Dependencies{
				Jars: f.jars, Files: f.files, PyFiles: f.pyFiles, Archives: f.archives,
				Packages: f.packages, Repositories: f.repositories, ExcludePackages: f.excluded,
			},
		},
	}
	app.Spec.Driver.Cores, app.Spec.Driver.Memory = ptrIfSet(f.driverCores), ptrIfSet(f.driverMemory)
	app.Spec.Driver.ServiceAccount = ptrIfSet(f.account)
	app.Spec.Executor.Cores, app.Spec.Executor.Memory = ptrIfSet(f.executorCores), ptrIfSet(f.executorMemory)
	app.Spec.Executor.Instances = f.instances(conf)
	if f.queue != "" {
		app.Spec.BatchSchedulerOptions = &sparkv1beta2.BatchSchedulerConfiguration{Queue: &f.queue}
	}
	sparkspec.UseFields(&app.Spec) // A cluster may forbid the equivalent settings.
	return app, warnings, nil
}

// instances returns the value for spec.executor.instances, or nil if the Spark settings determine the number of
// executors. It applies spark-submit's default, which differs from the default of a SparkApplication.
func (f *sparkFlags) instances(conf map[string]string) *int32 {
	_, given := conf["spark.executor.instances"]
	if f.executors != 0 || given || strings.EqualFold(conf["spark.dynamicAllocation.enabled"], "true") {
		return ptrIfSet(f.executors)
	}
	return ptr.To[int32](sparkconf.DefaultInstances)
}

// ptrIfSet returns a pointer to value, or nil for the zero value.
func ptrIfSet[T comparable](value T) *T {
	var none T
	if value == none {
		return nil
	}
	return ptr.To(value)
}

var versionInTag = regexp.MustCompile(`:v?(\d+\.\d+\.\d+)`)

// SparkVersion returns the value of --spark-version, which is passed as explicit. If that value is empty, it returns
// the version in the image's tag.
func SparkVersion(explicit, image string) (string, error) {
	if explicit != "" {
		return explicit, nil
	}
	found := versionInTag.FindStringSubmatch(image)
	if found == nil {
		return "", fmt.Errorf("cannot determine the Spark version from the tag of image %s: set --spark-version", image)
	}
	return found[1], nil
}

// typeOf determines the language of an application from its file name, as spark-submit does.
func typeOf(file string) sparkv1beta2.SparkApplicationType {
	switch strings.ToLower(path.Ext(file)) {
	case ".py":
		return sparkv1beta2.SparkApplicationTypePython
	case ".r":
		return sparkv1beta2.SparkApplicationTypeR
	default:
		return sparkv1beta2.SparkApplicationTypeJava
	}
}
