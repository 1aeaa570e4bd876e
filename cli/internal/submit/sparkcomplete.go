package submit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	sparkv1beta2 "github.com/kubeflow/spark-operator/v2/api/v1beta2"
	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/spark/defaults"
	"muster.sh/muster/internal/spark/plan"
	"muster.sh/muster/internal/spark/sparkspec"
)

// editSpark calls edit for each SparkApplication among some manifests.
func editSpark(objects []*unstructured.Unstructured, edit func(*sparkv1beta2.SparkApplication) error) error {
	for _, o := range objects {
		if kindOf(o) != jobview.Spark {
			continue
		}
		app := &sparkv1beta2.SparkApplication{}
		err := runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, app)
		original := app.DeepCopy()
		if err == nil {
			err = edit(app)
		}
		if err == nil && !equality.Semantic.DeepEqual(app, original) {
			o.Object, err = output.ManifestOf(app)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// defaultsTimeout keeps --dry-run usable without a cluster.
const defaultsTimeout = 5 * time.Second

// sparkDefaults returns the defaults for an application.
func (s *submission) sparkDefaults(ctx context.Context, app *sparkv1beta2.SparkApplication) (defaults.Set, error) {
	if set, known := s.defaults[app.Namespace]; known {
		return set, nil
	}
	ctx, cancel := context.WithTimeout(ctx, defaultsTimeout)
	defer cancel()
	var set defaults.Set
	conn, err := s.Connect()
	if err == nil {
		set, err = defaults.Read(ctx, conn.ConfigMap, cmp.Or(app.Namespace, conn.Namespace), "")
	}
	switch {
	case errors.Is(err, defaults.ErrInvalid):
		return nil, err
	case err != nil && app.Spec.Image == nil:
		s.Note.Printf("cannot read the Spark defaults: %v", err)
	}
	s.defaults = map[string]defaults.Set{app.Namespace: set}
	return set, nil
}

// completeSpark adds the default images and the local files to an application, and warns about its settings. The operator
// adds the other defaults to each run.
func (s *submission) completeSpark(cmd *cobra.Command, app *sparkv1beta2.SparkApplication, verbose bool) error {
	set, err := s.sparkDefaults(cmd.Context(), app)
	if err != nil {
		return err
	}
	// A manifest from a URL must not be able to send the user's files anywhere.
	trusted := !slices.ContainsFunc(s.files, func(name string) bool { return strings.Contains(name, "://") })
	if trusted {
		if err := readLocalFiles(&app.Spec, func(text string) { s.warn(cmd, []string{text}) }); err != nil {
			return err
		}
	}
	applied, notes := plan.Preview(app, plan.Options{Defaults: set})
	for key, field := range sparkspec.OverridingFields(&app.Spec) {
		if image, found := applied[key]; found && strings.HasSuffix(key, ".container.image") {
			*field.(**string) = &image.Text // Admission policies see only the field.
		}
	}
	s.warn(cmd, notes)
	if s.dryRun || verbose {
		for _, key := range slices.Sorted(maps.Keys(applied)) {
			s.Note.Printf("%s=%s is a default from %s", key, redacted(key, applied[key].Text), applied[key].Source)
		}
		if len(applied) > 0 && app.Spec.SparkConfigMap != nil {
			s.Note.Printf("%s in ConfigMap %s can override these defaults", defaults.File, *app.Spec.SparkConfigMap)
		}
	}
	if s.dryRun {
		for _, f := range localFiles(&app.Spec) {
			if _, err := os.Stat(f.path); err != nil {
				s.warn(cmd, []string{"cannot read the local file " + f.path})
			}
		}
	}
	restricted, err := checkPlan(app, set)
	if s.warn(cmd, restricted); err != nil && s.options.update && !s.dryRun {
		return fmt.Errorf("nothing was updated: %w", err)
	} else if err != nil {
		s.warn(cmd, []string{"the operator may reject the application: " + err.Error()}) // It can read more defaults than the user.
	}
	if s.dryRun || !trusted {
		return nil
	}
	return s.uploadFor(cmd.Context(), app)
}

// checkPlan returns the operator's error for an application, and warnings about the settings that the operator can restrict.
// Unlike plan.Preview, it assumes that local files are uploaded.
func checkPlan(app *sparkv1beta2.SparkApplication, set defaults.Set) (restricted []string, err error) {
	app = app.DeepCopy()
	app.Name = cmp.Or(app.Name, "generated")
	app.Namespace = cmp.Or(app.Namespace, app.Spec.SparkConf[keyNamespace], metav1.NamespaceDefault)
	for _, f := range localFiles(&app.Spec) {
		*f.reference = "https://uploads/" + url.PathEscape(filepath.Base(f.path))
	}
	planned, err := plan.Make(app, plan.NewSubmission(app), plan.Options{Defaults: set})
	return planned.Restricted, err
}

// sensitive is the default of spark.redaction.regex.
var sensitive = regexp.MustCompile(`(?i)secret|password|token|access[.]?key`)

func redacted(key, value string) string {
	if sensitive.MatchString(key+"="+value) && !strings.Contains(key, ".secretKeyRef.") {
		return "(redacted)"
	}
	return value
}
