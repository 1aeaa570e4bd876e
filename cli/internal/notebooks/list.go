package notebooks

import (
	"cmp"
	"fmt"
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
		Short: "List notebooks with their status and idle time",
		Kind:  jobview.Notebook, Connect: c.Connect, ErrNoCRD: errNoNotebooks,
		Objects: func() client.ObjectList { return &v1alpha1.NotebookList{} },
		Table: func(l client.ObjectList, namespace string, describe workload.Describer) *output.Table {
			return notebookTable(l.(*v1alpha1.NotebookList).Items, namespace, describe) //nolint:forcetypeassert // objects returns this type.
		},
	}
	return l.Command()
}

// notebookTable returns a table of notebooks. It has a namespace column if namespace is empty.
func notebookTable(notebooks []v1alpha1.Notebook, namespace string, describe workload.Describer) *output.Table {
	t := &output.Table{Headings: []string{"NOTEBOOK", "PROFILE", "STATE", output.AgeHeading, "IDLE OR REASON"}}
	running := 0
	for i := range notebooks {
		nb := &notebooks[i]
		if nb.Status.Phase == v1alpha1.NotebookRunning {
			running++
		}
		text, color := describeNotebook(nb, describe)
		t.Rows = append(t.Rows, output.Row{Tone: color, Cells: []string{
			nb.Name, output.OrDash(nb.Spec.Profile), string(cmp.Or(nb.Status.Phase, v1alpha1.NotebookWaiting)),
			duration.HumanDuration(time.Since(nb.CreationTimestamp.Time)), output.OrDash(text),
		}})
	}
	if namespace == "" {
		t.AddNamespaces(func(row int) string { return notebooks[row].Namespace })
	}
	if len(notebooks) > 0 {
		t.Summary = workload.RunningSummary(running, len(notebooks), "notebook")
	} else {
		t.Summary = workload.EmptySummary("notebooks", namespace, "muster notebook create")
	}
	return t
}

// describeNotebook returns how long a notebook has been idle, or its problem, or why it does not run.
func describeNotebook(nb *v1alpha1.Notebook, describe workload.Describer) (string, output.Tone) {
	message, color := describe(nb)
	switch s := &nb.Status; {
	case color == output.ToneAction, s.Phase == v1alpha1.NotebookStopped:
	case s.Phase == v1alpha1.NotebookRunning && s.Reason != "":
		return message, output.ToneAction
	case s.Phase == v1alpha1.NotebookRunning && s.StopsAt != nil && s.IdleSince != nil:
		left := time.Until(s.StopsAt.Time)
		text := "idle for " + duration.HumanDuration(time.Since(s.IdleSince.Time))
		if left < idleWarning {
			return fmt.Sprintf("%s, stops in %s unless it is used", text, duration.HumanDuration(max(0, left))), output.ToneWaiting
		}
		if s.Message != "" {
			text += "; " + s.Message
		}
		return text, output.ToneNormal
	case s.EstimatedStart != nil:
		message += fmt.Sprintf("; starts in %s at the latest", duration.HumanDuration(max(0, time.Until(s.EstimatedStart.Time))))
	}
	return message, color
}

// idleWarning is how long before its idle timeout a notebook is highlighted.
const idleWarning = 15 * time.Minute
