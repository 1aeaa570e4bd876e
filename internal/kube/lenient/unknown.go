package lenient

import (
	"fmt"
	"maps"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"sync"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"muster.sh/muster/internal/input/spelling"
)

// maxUnknown is the number of unknown fields that are listed individually. maxField is the number of bytes that are
// kept at each end of a long path.
const (
	maxUnknown = 10
	maxField   = 100
)

// Read decodes an object into a pointer to its Go type. It returns warnings about unknown fields, which have no effect.
// Fields with the same problem share one warning.
func Read(object map[string]any, into any) (unknown []string, err error) {
	err = runtime.DefaultUnstructuredConverter.FromUnstructuredWithValidation(object, into, true)
	strict, isStrict := runtime.AsStrictDecodingError(err)
	if !isStrict {
		return nil, err
	}
	fields, alike := strict.Errors(), map[string][]string{}
	for _, one := range fields[:min(len(fields), maxUnknown)] {
		path := strings.Trim(strings.TrimPrefix(one.Error(), "unknown field "), `"`)
		why := explain(reflect.TypeOf(into), path)
		alike[why] = append(alike[why], shorten(path))
	}
	for _, why := range slices.Sorted(maps.Keys(alike)) {
		has := " has"
		if len(alike[why]) > 1 {
			has = " have"
		}
		unknown = append(unknown, strings.Join(alike[why], ", ")+has+" no effect: "+why)
	}
	if more := len(fields) - maxUnknown; more > 0 {
		unknown = append(unknown, fmt.Sprintf("%d more fields have no effect: there are no such fields", more))
	}
	return unknown, nil
}

// explain returns a message about an unknown field, with a suggested fix if a fix is known.
func explain(in reflect.Type, path string) string {
	parent := typeAt(in, path)
	name := path[strings.LastIndexByte(path, '.')+1:]
	why := "there is no such field"
	if kind, known := kinds[parent]; known {
		why = kind + " have no such field"
	}
	if near := spelling.Nearest(fieldsOf(parent), name, min(2, len(name)/4)); near != "" {
		return why + "; did you mean " + near + "?"
	}
	if parent == podSecurity && slices.Contains(fieldsOf(containerSecurity), name) {
		return why + "; write it into the securityContext of the container"
	}
	return why
}

func shorten(path string) string {
	if len(path) <= 2*maxField {
		return path
	}
	return strings.ToValidUTF8(path[:maxField], "") + "…" + strings.ToValidUTF8(path[len(path)-maxField:], "")
}

var (
	podSecurity       = reflect.TypeFor[corev1.PodSecurityContext]()
	containerSecurity = reflect.TypeFor[corev1.SecurityContext]()

	// kinds maps some types to their plural names in messages.
	kinds = map[reflect.Type]string{
		reflect.TypeFor[corev1.PodTemplateSpec](): "pod templates",
		reflect.TypeFor[corev1.PodSpec]():         "pods",
		reflect.TypeFor[corev1.Container]():       "containers",
		podSecurity:                               "pods' security contexts",
		containerSecurity:                         "containers' security contexts",
	}
)

var index = regexp.MustCompile(`\[[0-9]+\]`)

// typeAt returns the type that contains the field at path, or nil if the path leads through a map.
func typeAt(in reflect.Type, path string) reflect.Type {
	steps := strings.Split(index.ReplaceAllString(path, ""), ".")
	in = element(in)
	for _, step := range steps[:len(steps)-1] {
		if in == nil || in.Kind() != reflect.Struct {
			return nil
		}
		in = element(fieldTypes(in)[step])
	}
	return in
}

// element returns the type that remains when all pointers and slices are removed from t.
func element(t reflect.Type) reflect.Type {
	for t != nil && (t.Kind() == reflect.Pointer || t.Kind() == reflect.Slice) {
		t = t.Elem()
	}
	return t
}

// fieldCache holds the results of fieldTypes.
var fieldCache sync.Map

// fieldTypes returns the fields of a struct type by their JSON names. The result must not be changed.
func fieldTypes(t reflect.Type) map[string]reflect.Type {
	if t == nil || t.Kind() != reflect.Struct {
		return nil
	}
	if types, found := fieldCache.Load(t); found {
		return types.(map[string]reflect.Type)
	}
	types := map[string]reflect.Type{}
	for field := range t.Fields() {
		switch name, _, _ := strings.Cut(field.Tag.Get("json"), ","); {
		case name == "" && field.Anonymous:
			maps.Copy(types, fieldTypes(element(field.Type)))
		case name != "" && name != "-":
			types[name] = field.Type
		}
	}
	fieldCache.Store(t, types)
	return types
}

func fieldsOf(t reflect.Type) []string {
	var names []string
	for name := range fieldTypes(t) {
		names = append(names, name)
	}
	slices.Sort(names)
	return names
}
