// Package after decides whether a job that depends on other jobs may start. The dependencies and the waiting state are
// stored in annotations, so they work the same way for all job kinds.
package after

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation"
)

// Reference identifies a job or a schedule by its name or ID. An empty Kind matches jobs of any kind.
type Reference struct{ Kind, Name string }

// String returns the reference as KIND/NAME or NAME.
func (r Reference) String() string {
	if r.Kind == "" {
		return r.Name
	}
	return r.Kind + "/" + r.Name
}

// Kinds maps the prefixes of references, in lower case, to the names of the kinds that jobs can wait for.
type Kinds map[string]string

// maxDependencies is the maximum number of jobs that a job can wait for.
const maxDependencies = 100

// Parse parses a comma-separated list of references.
func (kinds Kinds) Parse(text string) ([]Reference, error) {
	var all []Reference
	for item := range strings.SplitSeq(text, ",") {
		item = strings.TrimSpace(item)
		if item == "" {
			continue
		}
		r := Reference{Name: item}
		if kind, name, has := strings.Cut(item, "/"); has {
			if r = (Reference{kinds[strings.ToLower(kind)], name}); r.Kind == "" {
				names := slices.Compact(slices.Sorted(maps.Values(kinds)))
				return nil, fmt.Errorf("unknown job kind in %.80q: use %s/NAME or only NAME", item, strings.Join(names, "/NAME, "))
			}
		}
		if len(validation.IsDNS1123Subdomain(r.Name)) > 0 {
			return nil, fmt.Errorf("invalid job name %.80q: use comma-separated names, such as extract,spark/load", item)
		}
		if !slices.Contains(all, r) {
			all = append(all, r)
		}
	}
	switch {
	case len(all) == 0:
		return nil, fmt.Errorf("%.80q names no job", text)
	case len(all) > maxDependencies:
		return nil, fmt.Errorf("cannot wait for %d jobs: the limit is %d", len(all), maxDependencies)
	}
	return all, nil
}
