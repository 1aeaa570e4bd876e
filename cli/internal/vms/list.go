package vms

import (
	"cmp"
	"time"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/util/duration"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/cli/internal/workload"
	"muster.sh/muster/internal/job/jobview"
)

func newListCommand(c *apiclient.Caller) *cobra.Command {
	l := workload.ListCommand{
		Short: "List light VMs with their addresses and status",
		Kind:  jobview.LightVM, Connect: c.Connect, ErrNoCRD: errNoVMs,
		Objects: func() client.ObjectList { return &v1alpha1.LightVMList{} },
		Table: func(l client.ObjectList, namespace string, describe workload.Describer) *output.Table {
			return vmTable(l.(*v1alpha1.LightVMList).Items, namespace, describe) //nolint:forcetypeassert // objects returns this type.
		},
	}
	return l.Command()
}

// vmTable returns a table of light VMs. It has a namespace column if namespace is empty.
func vmTable(vms []v1alpha1.LightVM, namespace string, describe workload.Describer) *output.Table {
	t := &output.Table{Headings: []string{"VM", "STATE", "ADDRESS", "NODE", "UPTIME", "REASON"}}
	running := 0
	for i := range vms {
		vm := &vms[i]
		s, uptime := &vm.Status, ""
		message, color := describe(vm)
		if s.Phase == v1alpha1.LightVMRunning {
			running++
			if s.StartedAt != nil {
				uptime = duration.HumanDuration(time.Since(s.StartedAt.Time))
			}
		}
		t.Rows = append(t.Rows, output.Row{Tone: color, Cells: []string{
			vm.Name, string(cmp.Or(s.Phase, v1alpha1.LightVMWaiting)), output.OrDash(cmp.Or(s.ExternalAddress, s.Address)),
			output.OrDash(s.Node),
			output.OrDash(uptime), output.OrDash(cmp.Or(message, s.DataVolume)),
		}})
	}
	if namespace == "" {
		t.AddNamespaces(func(row int) string { return vms[row].Namespace })
	}
	if len(vms) > 0 {
		t.Summary = workload.RunningSummary(running, len(vms), "light VM")
	} else {
		t.Summary = workload.EmptySummary("light VMs", namespace, "muster vm create")
	}
	return t
}
