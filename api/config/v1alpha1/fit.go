package v1alpha1

import (
	stdjson "encoding/json"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation/field"
	"sigs.k8s.io/json"
	"sigs.k8s.io/yaml"

	"muster.sh/muster/internal/input/spelling"
)

// decodeValidFields converts YAML to JSON as Kubernetes does, and drops the fields that do not match type t. It returns
// one error for each dropped field. The JSON is nil if data is not a YAML mapping.
func decodeValidFields(data []byte, t reflect.Type) (valid []byte, errs []error) {
	asJSON, err := yaml.YAMLToJSONStrict(data)
	if err != nil {
		errs = append(errs, err)
		if asJSON, err = yaml.YAMLToJSON(data); err != nil {
			return nil, errs
		}
	}
	var fields map[string]any
	if err := json.UnmarshalCaseSensitivePreserveInts(asJSON, &fields); err != nil {
		return nil, append(errs, errors.New("the file must be a YAML mapping"))
	}
	f := typeChecker{errs: errs}
	f.dropInvalidFields(fields, t, nil)
	if valid, err = stdjson.Marshal(fields); err != nil {
		return nil, append(f.errs, err)
	}
	return valid, f.errs
}

// typeChecker collects the errors for values that do not match their Go types.
type typeChecker struct{ errs []error }

// dropInvalidFields deletes the entries of values that are unknown to t or have an invalid value.
func (f *typeChecker) dropInvalidFields(values map[string]any, t reflect.Type, path *field.Path) {
	types := fieldTypes(t)
	for _, name := range slices.Sorted(maps.Keys(values)) {
		at, fieldType := path.Child(name), types[name]
		if fieldType == nil {
			f.reportUnknown(at, name, types)
		}
		if fieldType == nil || !f.checkValue(values[name], fieldType, at) {
			delete(values, name)
		}
	}
}

func (f *typeChecker) reportUnknown(at *field.Path, name string, types map[string]reflect.Type) {
	text := fmt.Sprintf("unknown field %q", at)
	if near := spelling.Nearest(slices.Sorted(maps.Keys(types)), name, (len(name)+2)/3); near != "" {
		text += "; did you mean " + near + "?"
	}
	f.errs = append(f.errs, errors.New(text))
}

// checkValue reports whether value is valid for t after its invalid struct fields are dropped.
func (f *typeChecker) checkValue(value any, t reflect.Type, at *field.Path) bool {
	for t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	err := tryDecode(value, t)
	if err == nil {
		return true
	}
	_, isUnmarshaler := reflect.New(t).Interface().(stdjson.Unmarshaler)
	switch typed := value.(type) {
	case map[string]any:
		if t.Kind() == reflect.Struct && !isUnmarshaler {
			f.dropInvalidFields(typed, t, at)
			return true
		}
		if t.Kind() == reflect.Map {
			before := len(f.errs)
			for _, key := range slices.Sorted(maps.Keys(typed)) {
				f.checkValue(typed[key], t.Elem(), at.Key(key))
			}
			return len(f.errs) == before
		}
	case []any:
		if t.Kind() == reflect.Slice {
			before := len(f.errs)
			for i := range typed {
				f.checkValue(typed[i], t.Elem(), at.Index(i))
			}
			return len(f.errs) == before
		}
	}
	f.errs = append(f.errs, field.Invalid(at, value, describeExpected(t, err)))
	return false
}

// tryDecode returns an error if value cannot be decoded into t or has unknown fields.
func tryDecode(value any, t reflect.Type) error {
	text, err := stdjson.Marshal(value)
	if err != nil {
		return err
	}
	unknown, err := json.UnmarshalStrict(text, reflect.New(t).Interface())
	if err == nil && len(unknown) > 0 {
		err = unknown[0]
	}
	return err
}

// describeExpected returns a message that describes the valid values of t.
func describeExpected(t reflect.Type, err error) string {
	detail := ": " + err.Error()
	if _, ok := errors.AsType[*stdjson.UnmarshalTypeError](err); ok {
		detail = ""
	}
	switch t {
	case reflect.TypeFor[metav1.Duration]():
		return "must be a duration such as 90s, 10m or 24h (the largest unit is h)" + detail
	case reflect.TypeFor[resource.Quantity]():
		return "must be a quantity such as 256Mi" + detail
	}
	switch t.Kind() {
	case reflect.Bool:
		return "must be true or false"
	case reflect.String:
		return "must be a string; put the value in quotes"
	case reflect.Int, reflect.Int32, reflect.Int64:
		return "must be a whole number"
	case reflect.Float32, reflect.Float64:
		return "must be a number"
	case reflect.Slice:
		return "must be a list"
	case reflect.Struct, reflect.Map:
		return "must be a mapping of fields to values"
	}
	return err.Error()
}

// fieldTypes returns the types of t's fields, keyed by JSON name.
func fieldTypes(t reflect.Type) map[string]reflect.Type {
	types := map[string]reflect.Type{}
	for _, field := range reflect.VisibleFields(t) {
		if name, _, _ := strings.Cut(field.Tag.Get("json"), ","); name != "" && name != "-" {
			types[name] = field.Type
		}
	}
	return types
}
