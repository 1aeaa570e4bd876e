package localcluster

import (
	"fmt"
	"strings"
	"testing"

	config "muster.sh/muster/api/config/v1alpha1"
)

func TestPrePullConfiguresTheSchedulerAndTheOperators(t *testing.T) {
	spec := Spec{PrePull: true, Nodes: 1, Operators: &OperatorsSpec{}, Schedulers: []SchedulerSpec{MusterScheduler()}}
	b := newBlueprint(t, spec)
	if _, _, err := b.components(); err != nil {
		t.Fatal(err)
	}
	if c, err := config.LoadScheduler(b.paths.configFile(musterProgram)); err != nil || !c.PrePull.Enabled {
		t.Errorf("got the scheduler's configuration %+v and the error %v", c, err)
	}
	if c, err := config.LoadOperators(b.paths.configFile(OperatorsComponent)); err != nil || !c.PrePull.Enabled {
		t.Errorf("got the operators' configuration %+v and the error %v", c, err)
	}
	objects, err := musterObjects(&spec)
	if err != nil {
		t.Fatal(err)
	}
	roles := 0
	for _, o := range objects {
		if strings.HasPrefix(o.GetName(), roleName("")) && strings.Contains(fmt.Sprint(o.Object["rules"]), "imagepulls") {
			roles++
		}
	}
	if roles != 2 {
		t.Errorf("%d roles grant access to ImagePulls, want 2", roles)
	}
	if spec.Operators = nil; spec.validatePrePull() == nil {
		t.Error("pre-pull without the operators is accepted")
	}
}
