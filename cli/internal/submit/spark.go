package submit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"

	sparkv1beta2 "github.com/kubeflow/spark-operator/v2/api/v1beta2"
	"github.com/spf13/cobra"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/validation"
	"k8s.io/utils/ptr"

	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/spark/defaults"
	"muster.sh/muster/internal/spark/sparkconf"
)

func newSparkCommand(c *apiclient.Caller) *cobra.Command {
	s, f := &submission{Caller: c, manifests: manifests{kind: jobview.Spark}}, &sparkFlags{}
	cmd := &cobra.Command{
		Use:   "spark [flags] APPLICATION [ARGUMENT...] | -f FILE [-- ARGUMENT...]",
		Short: "Submit a Spark application",
		Long: `Submit a SparkApplication from a spark-submit command line, or from a manifest that the flags override.
All flags of spark-submit are accepted. With --master yarn, settings for YARN are translated.

Files must be in the image (local://) or have a URL. After "muster login", local files are uploaded.`,
		Example: `  muster submit spark --image docker.io/library/spark:4.0.4 --num-executors 4 \
    --class org.apache.spark.examples.SparkPi local:///opt/spark/examples/jars/spark-examples.jar 1000
  muster submit spark --wait -f pi.yaml`,
		RunE: func(cmd *cobra.Command, args []string) error { return s.submitSpark(cmd, f, args) },
	}
	f.add(cmd.Flags())
	s.addFlags(cmd)
	cmd.Flags().SetInterspersed(false) // Pass all arguments after the application file to the application.
	return cmd
}

// misplacedFlags returns a warning for each argument of the application that was probably meant for muster.
func misplacedFlags(args []string) (warnings []string) {
	for _, arg := range args {
		switch flag, _, _ := strings.Cut(arg, "="); flag {
		case "--dry-run", "--wait", "--after", "--time-limit", "--max-wait", "--schedule", "--time-zone", "--replace", "--gpu-memory",
			"--update", "--restart-policy", "--max-memory":
			warnings = append(warnings, flag+" is passed to the application; to pass it to muster, put it before the application")
		}
	}
	return warnings
}

// submitSpark submits the manifests or the application in args, overridden by the flags.
func (s *submission) submitSpark(cmd *cobra.Command, f *sparkFlags, args []string) error {
	if err := f.refuseOtherCommands(); err != nil {
		return err
	}
	objects, err := s.sparkManifests(cmd, f, args)
	if err != nil {
		return err
	}
	conf, err := f.settings()
	if err != nil {
		return err
	}
	if *s.Flags.Namespace != "" {
		delete(conf, keyNamespace) // The flag overrides the Spark setting.
	}
	err = editSpark(objects, func(app *sparkv1beta2.SparkApplication) error {
		err := f.apply(app, conf)
		if s.warn(cmd, f.warnings); err == nil && len(s.files) == 0 {
			err = s.addRequiredFields(cmd.Context(), app)
		} else if len(args) > 0 {
			app.Spec.Arguments = args
		}
		if err != nil {
			return err
		}
		return s.completeSpark(cmd, app, f.verbose)
	})
	if err != nil {
		return err
	}
	if f.verbose {
		if err := printManifests(cmd.ErrOrStderr(), objects); err != nil {
			return err
		}
	}
	return s.submit(cmd, objects)
}

var variableReference = regexp.MustCompile(`(^|[^$])\$\(\w+\)`)

func (s *submission) sparkManifests(cmd *cobra.Command, f *sparkFlags, args []string) ([]*unstructured.Unstructured, error) {
	switch {
	case len(s.files) > 0 && len(args) > 0 && cmd.ArgsLenAtDash() != 0:
		return nil, fmt.Errorf("specify either -f or an application, not both: %s. To replace the arguments, put them after --", args[0])
	case len(s.files) > 0:
		objects, warnings, err := s.read(cmd.InOrStdin())
		if s.warn(cmd, warnings); len(objects) > 1 && f.name != "" {
			f.name = ""
			f.warnf("--name is ignored: the files contain several applications")
		}
		return objects, err
	case len(args) == 0:
		return nil, errors.New("an application is required: specify a JAR, Python or R file as a path in the image (local://) or a URL")
	case s.options.replace && f.name == "":
		return nil, errors.New("--replace requires the name of the job or schedule: set --name")
	case s.options.update && validation.IsDNS1035Label(f.name) != nil:
		return nil, errors.New("--update requires the name of the application, in lowercase letters, digits and hyphens: set --name")
	}
	s.warn(cmd, misplacedFlags(args[1:]))
	if slices.ContainsFunc(args[1:], variableReference.MatchString) {
		f.warnf("Kubernetes replaces $(NAME) in an argument if the driver has that variable: write $$(NAME) to keep the text")
	}
	fields, err := output.ManifestOf(&sparkv1beta2.SparkApplication{
		TypeMeta: metav1.TypeMeta{APIVersion: sparkv1beta2.SchemeGroupVersion.String(), Kind: jobview.Spark.API},
		Spec: sparkv1beta2.SparkApplicationSpec{
			Type: typeOf(args[0]), Mode: sparkv1beta2.DeployModeCluster, MainApplicationFile: &args[0], Arguments: args[1:],
		},
	})
	return []*unstructured.Unstructured{{Object: fields}}, err
}

// addRequiredFields sets the Spark version of an application from the command line, and spark-submit's default number of
// executors, which differs from the default of a SparkApplication.
func (s *submission) addRequiredFields(ctx context.Context, app *sparkv1beta2.SparkApplication) error {
	set, err := s.sparkDefaults(ctx, app)
	if err != nil {
		return err
	}
	spec := &app.Spec
	setting := func(key string) string { return cmp.Or(spec.SparkConf[key], set[key].Text) }
	if setting("spark.executor.instances") == "" && !strings.EqualFold(setting("spark.dynamicAllocation.enabled"), "true") {
		spec.Executor.Instances = cmp.Or(spec.Executor.Instances, ptr.To[int32](sparkconf.DefaultInstances))
	}
	image := ptr.Deref(spec.Image, set[defaults.ImageKey].Text)
	switch image {
	case "":
		return errors.New("an image is required: set --image, or " + defaults.ImageKey + " in the ConfigMap " + defaults.ConfigMap)
	case set[defaults.ImageKey].Text:
		spec.SparkVersion = cmp.Or(spec.SparkVersion, set[defaults.VersionKey].Text)
	}
	spec.SparkVersion, err = SparkVersion(spec.SparkVersion, image)
	return err
}

// versionInTag matches only versions of Spark 3 and 4, because a tag can also be the version of an application.
var versionInTag = regexp.MustCompile(`:v?([34]\.\d+\.\d+)`)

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
