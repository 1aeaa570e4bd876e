package contender

import (
	"context"
	_ "embed"
	"encoding/json"
	"path/filepath"
	"strconv"

	corev1 "k8s.io/api/core/v1"

	"muster.sh/muster/benchmarks/scenario"
	"muster.sh/muster/internal/dev/localcluster"
)

//go:embed yunikorn.yaml
var yunikornObjects string

// yunikornBinPacking continues the partition in yunikornObjects. By default, YuniKorn prefers empty nodes.
const yunikornBinPacking = "      nodesortpolicy: {type: binpacking, resourceweights: {" + scenario.GPU + ": 1}}\n"

// yunikornAt returns YuniKorn's scheduler with one queue. Join sets the application metadata that YuniKorn's admission
// controller would set. The user must build YuniKorn with its Makefile, because the YuniKorn module is not available
// from the Go proxy.
func yunikornAt(source string) Contender {
	const name = "yunikorn"
	binary := filepath.Join(source, "build", "bin", "yunikorn-scheduler")
	c := Contender{
		Name:       name,
		About:      "YuniKorn from --yunikorn-dir, with gang scheduling style Hard; its web UI listens on port 9080 of all addresses",
		Components: []string{name}, Users: []string{name}, SchedulerName: "yunikorn",
		Setup: func(_ context.Context, cluster *localcluster.Spec, s scenario.Scenario, dir string) error {
			cluster.Programs = append(cluster.Programs, localcluster.ProgramSpec{
				Name: name, User: name, Binary: binary, Env: []string{"KUBECONFIG=$KUBECONFIG", "NAMESPACE=yunikorn"},
			})
			objects := yunikornObjects
			if s.Mode == scenario.Trace {
				objects += yunikornBinPacking
			}
			return writeManifest(cluster, dir, "yunikorn.yaml", []byte(objects))
		},
		Join: joinYuniKorn,
	}
	return c.locatedBy("--yunikorn-dir", source, "a checkout of yunikorn-k8shim after make scheduler", binary)
}

// taskGroup is YuniKorn's description of one role of an application.
type taskGroup struct {
	Name        string            `json:"name"`
	MinMember   int               `json:"minMember"`
	MinResource map[string]string `json:"minResource"`
}

func joinYuniKorn(p *corev1.Pod, g Gang) {
	const role, prefix = "member", "yunikorn.apache.org/"
	least := map[string]string{"cpu": scenario.PodCPU, "memory": scenario.PodMemory}
	if g.GPUs > 0 {
		least[scenario.GPU] = strconv.Itoa(g.GPUs)
	}
	groups, err := json.Marshal([]taskGroup{{Name: role, MinMember: g.Size, MinResource: least}})
	if err != nil {
		panic(err) // strings and numbers always encode
	}
	p.Labels["applicationId"] = g.Name
	p.Labels["queue"] = "root.default"
	p.Annotations = map[string]string{
		prefix + "task-group-name":            role,
		prefix + "task-groups":                string(groups),
		prefix + "schedulingPolicyParameters": "placeholderTimeoutInSeconds=300 gangSchedulingStyle=Hard",
	}
}
