package plan

import (
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/spark/defaults"
	"muster.sh/muster/internal/spark/sparkspec"
)

// fill sets a value, and the values in it down to a depth, to something other than zero.
func fill(v reflect.Value, depth int) {
	switch {
	case !v.CanSet() || depth == 0:
	case v.Kind() == reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
		fill(v.Elem(), depth)
	case v.Kind() == reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
		fill(v.Index(0), depth)
	case v.Kind() == reflect.Map:
		v.Set(reflect.MakeMap(v.Type()))
		v.SetMapIndex(reflect.ValueOf("key").Convert(v.Type().Key()), reflect.Zero(v.Type().Elem()))
	case v.Kind() == reflect.Struct:
		for _, field := range v.Fields() {
			fill(field, depth-1)
		}
	case v.Kind() == reflect.String:
		v.SetString("text")
	case v.Kind() == reflect.Bool:
		v.SetBool(true)
	case v.CanInt():
		v.SetInt(7)
	}
}

// eachField sets each field of Kubeflow's types in turn.
func eachField(v reflect.Value, path string, check func(path string)) {
	own := func(t reflect.Type) bool {
		return t.Kind() == reflect.Struct && strings.Contains(t.PkgPath(), "spark-operator")
	}
	defer v.Set(reflect.ValueOf(v.Interface()))
	switch {
	case v.Kind() == reflect.Pointer && own(v.Type().Elem()):
		v.Set(reflect.New(v.Type().Elem()))
		eachField(v.Elem(), path, check)
	case own(v.Type()):
		for i := range v.NumField() {
			eachField(v.Field(i), path+"."+v.Type().Field(i).Name, check)
		}
	default:
		fill(v, 3)
		check(path)
	}
}

func TestEveryFieldHasAnEffectOrAMessage(t *testing.T) {
	app := application(t, "")
	identity := NewSubmission(app)
	base, _ := Make(app, identity, Options{})
	eachField(reflect.ValueOf(&app.Spec).Elem(), "spec", func(path string) {
		// Package life tests the lifecycle, and the CRD rejects an unknown type.
		if slices.Contains([]string{"RestartPolicy", "Suspend", "TimeToLiveSeconds", "Type"}, strings.Split(path, ".")[1]) {
			return
		}
		if got, err := Make(app, identity, Options{}); err == nil && reflect.DeepEqual(got, base) {
			t.Errorf("%s is dropped silently", path)
		}
	})
}

func settingsOf(app *v1beta2.SparkApplication, set defaults.Set) map[string]string {
	p := newPlanner(app, first, Options{Defaults: set})
	_, _ = p.make()
	return p.settings.props
}

// eachSetting visits the settings that the planner derives from each field, with an application that sets the field.
func eachSetting(t *testing.T, check func(app *v1beta2.SparkApplication, path, key, value string)) {
	t.Helper()
	app := application(t, "")
	base := settingsOf(app, nil)
	eachField(reflect.ValueOf(&app.Spec).Elem(), "spec", func(path string) {
		edited := app.DeepCopy()
		if allocation := edited.Spec.DynamicAllocation; allocation != nil {
			allocation.Enabled = true
		}
		for key, value := range settingsOf(edited, nil) {
			if old, found := base[key]; !found || old != value {
				check(edited.DeepCopy(), path, key, value)
			}
		}
	})
}

// The CLI uses sparkspec.Override, which must know every field that the planner turns into a setting.
func TestASettingCanOverrideEveryField(t *testing.T) {
	// These fields do more than their settings, so they win, and the planner warns.
	features := regexp.MustCompile(`^spec\.(BatchScheduler|Monitoring|\w+ConfigMap$|.*SecurityContext$)`)
	eachSetting(t, func(app *v1beta2.SparkApplication, path, key, _ string) {
		if features.MatchString(path) && !strings.HasSuffix(key, "driver.label."+v1alpha1.QueueLabel) {
			return
		}
		sparkspec.Override(&app.Spec, map[string]string{key: "false"})
		if got := settingsOf(app, nil)[key]; got != "false" {
			t.Errorf("%s keeps %s at %q", path, key, got)
		}
	})
}

func TestADefaultOverridesNoField(t *testing.T) {
	eachSetting(t, func(app *v1beta2.SparkApplication, path, key, value string) {
		if got := settingsOf(app, defaults.Set{key: {Text: "3"}})[key]; got != value {
			t.Errorf("%s sets %s to %q, and a default changes it to %q", path, key, value, got)
		}
	})
}
