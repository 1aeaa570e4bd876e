package jobs

import (
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"muster.sh/muster/internal/jobview"
	"muster.sh/muster/internal/quantity"
	"muster.sh/muster/notebooks-api/problem"
)

// spelling corrects how a manifest writes memory.
type spelling struct{ warnings, wrong []string }

// correctMemory has all memory in a manifest written as those who read it want it. Warnings tell what
// was changed; what can't be understood is refused.
func correctMemory(kind *jobview.Kind, fields map[string]any) (warnings []string, err error) {
	s := &spelling{}
	s.resources("", fields)
	application := []string{"spec"}
	switch kind {
	case jobview.SparkSchedule:
		application = []string{"spec", "template"}
		fallthrough
	case jobview.Spark:
		path := strings.Join(application, ".")
		for _, key := range application {
			fields, _ = fields[key].(map[string]any)
		}
		for _, role := range []string{"driver", "executor"} {
			its, _ := fields[role].(map[string]any)
			for _, field := range []string{"memory", "memoryOverhead"} {
				s.correct(its, field, path+"."+role+"."+field, "2g or 1024m", quantity.SparkSize)
			}
		}
	}
	if len(s.wrong) > 0 {
		return nil, problem.New(http.StatusBadRequest, strings.Join(s.wrong, "; "), "Correct it.")
	}
	return s.warnings, nil
}

// resources corrects those of all containers below a value.
func (s *spelling) resources(path string, value any) {
	switch v := value.(type) {
	case []any:
		for i, below := range v {
			s.resources(fmt.Sprintf("%s[%d]", path, i), below)
		}
	case map[string]any:
		for _, key := range slices.Sorted(maps.Keys(v)) {
			at := strings.TrimPrefix(path+"."+key, ".")
			amounts, isMap := v[key].(map[string]any)
			if isMap && (key == "requests" || key == "limits") && strings.HasSuffix(path, "resources") {
				for _, name := range []string{"memory", "ephemeral-storage"} {
					s.correct(amounts, name, at+"."+name, "2Gi or 1024Mi", quantity.KubernetesSize)
				}
				continue
			}
			s.resources(at, v[key])
		}
	}
}

func (s *spelling) correct(in map[string]any, field, path, example string, to func(string) (string, bool)) {
	text, isText := in[field].(string)
	if !isText || text == "" {
		return
	}
	switch right, ok := to(text); {
	case !ok:
		s.wrong = append(s.wrong, fmt.Sprintf("%s: %.40q is no amount of memory; write %s", path, text, example))
	case right != text:
		in[field] = right
		s.warnings = append(s.warnings, fmt.Sprintf("%s: %q was taken as %s", path, text, right))
	}
}
