package schedulerclient

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"muster.sh/muster/internal/job/jobview"
)

// kindNames maps short names to Kubernetes kinds. Users can also write the kind itself, its plural, or a name with the
// API group.
var kindNames = map[string]string{
	"pg": "PodGroup", "deploy": "Deployment", "sts": "StatefulSet", "rs": "ReplicaSet", "po": "Pod", "lws": "LeaderWorkerSet",
}

// Candidate identifies an object that may own the pods of a gang. An empty Kind matches any kind.
type Candidate struct{ Kind, Name string }

// Candidates returns the objects that a user's KIND/NAME or NAME may refer to, the most likely first.
func Candidates(text string) []Candidate {
	kind, name, split := strings.Cut(text, "/")
	if !split {
		kind, name = "", text
	}
	kind, _, _ = strings.Cut(strings.ToLower(kind), ".")
	var related []*jobview.Kind
	if k := jobview.Named(kind); k != nil {
		kind, related = k.API, []*jobview.Kind{k}
	} else if kind == "" { // The gangs of other kinds have the workload's name.
		related = slices.DeleteFunc(slices.Clone(jobview.All), func(k *jobview.Kind) bool { return k.GangOwner.Name == "%s" })
	}
	all := []Candidate{{cmp.Or(kindNames[kind], strings.TrimSuffix(kind, "s")), name}}
	for _, k := range related {
		if owner := k.GangOwner; owner.Name != "" {
			all = append(all, Candidate{owner.Kind, fmt.Sprintf(owner.Name, name)})
		}
	}
	return all
}
