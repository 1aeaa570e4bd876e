package compat

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"testing"

	"sigs.k8s.io/yaml"
)

// messages are the fields with text for people, which a release may reword.
var messages = []string{"message", "title", "detail", "msg", "warnings", "description", "summary", "cure", "evidence", "if", "unknown"}

// unstable are the fields that depend on timing or on generated names in every step.
var unstable = []string{"managedFields", "resourceVersion", "history", "podStatuses", "revision", "muster.sh/request-digest"}

// generated matches values that contain a UID, a time or a port of the local cluster.
var generated = regexp.MustCompile(`[0-9a-f]{8}-[0-9a-f]{4}-|\d{4}-\d\d-\d\dT|127\.0\.0\.1:`)

// anyOf returns the placeholder that matches every value of the same JSON type.
func anyOf(value any) string {
	switch value.(type) {
	case map[string]any:
		return "<object>"
	case []any:
		return "<array>"
	case float64:
		return "<number>"
	}
	return fmt.Sprintf("<%T>", value)
}

// generalize replaces the values that a script cannot rely on with placeholders, and removes the fields in vary.
func generalize(value any, vary []string) any {
	switch v := value.(type) {
	case map[string]any:
		for key, field := range v {
			switch {
			case slices.Contains(vary, key), slices.Contains(unstable, key):
				delete(v, key)
			case slices.Contains(messages, key):
				v[key] = anyOf(field)
			default:
				v[key] = generalize(field, vary)
			}
		}
	case []any:
		for i := range v {
			v[i] = generalize(v[i], vary)
		}
	case string:
		if generated.MatchString(v) {
			return anyOf(v)
		}
	}
	return value
}

// differences describes where a value breaks a script that expects the recorded one. New fields do not.
func differences(path string, want, got any) (found []string) {
	switch want := want.(type) {
	case nil:
		return nil
	case map[string]any:
		if got, ok := got.(map[string]any); ok {
			for _, key := range slices.Sorted(maps.Keys(want)) {
				if _, exists := got[key]; !exists {
					found = append(found, path+"."+key+" is missing")
					continue
				}
				found = append(found, differences(path+"."+key, want[key], got[key])...)
			}
			return found
		}
	case []any:
		if got, ok := got.([]any); ok && len(got) == len(want) {
			for i := range want {
				found = append(found, differences(fmt.Sprintf("%s[%d]", path, i), want[i], got[i])...)
			}
			return found
		}
	default:
		if want == got || want == anyOf(got) {
			return nil
		}
	}
	return []string{fmt.Sprintf("%s is %v, was %v", path, got, want)}
}

func TestOnlyNewFieldsAndWordingMayDiffer(t *testing.T) {
	parse := func(text string) (value any) {
		must(t, yaml.Unmarshal([]byte(text), &value))
		return value
	}
	want := generalize(parse(`{state: Queued, message: waits, items: [{pods: 2}]}`), nil)
	for got, breaks := range map[string]bool{
		`{state: Queued, message: is waiting, items: [{pods: 2, gpus: 1}], queue: a}`: false,
		`{state: Pending, message: waits, items: [{pods: 2}]}`:                        true,
		`{state: Queued, items: [{pods: 2}]}`:                                         true,
		`{state: Queued, message: [waits], items: [{pods: 2}]}`:                       true,
		`{state: Queued, message: waits, items: [{pods: "2"}]}`:                       true,
		`{state: Queued, message: waits, items: []}`:                                  true,
		`{state: Queued, message: waits, items: null}`:                                true,
	} {
		if found := differences("", want, parse(got)); len(found) > 0 != breaks {
			t.Errorf("%s: got the differences %q", got, found)
		}
	}
}
