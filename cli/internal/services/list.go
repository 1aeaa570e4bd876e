package services

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/duration"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/cli/internal/workload"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/servicespec"
)

func newListCommand(c *apiclient.Caller) *cobra.Command {
	l := workload.ListCommand{
		Short: "List services with their addresses and status",
		Kind:  jobview.Microservice, Connect: c.Connect, ErrNoCRD: errNoServices,
		Objects: func() client.ObjectList { return &v1alpha1.MicroserviceList{} },
		Table: func(l client.ObjectList, namespace string, describe workload.Describer) *output.Table {
			return serviceTable(l.(*v1alpha1.MicroserviceList).Items, namespace, describe) //nolint:forcetypeassert // objects returns this type.
		},
	}
	return l.Command()
}

// serviceTable returns a table of services. It has a namespace column if namespace is empty.
func serviceTable(services []v1alpha1.Microservice, namespace string, describe workload.Describer) *output.Table {
	t := &output.Table{Headings: []string{"SERVICE", "READY", "VERSION", output.AgeHeading, "ADDRESS AND STATUS"}}
	for i := range services {
		ms := &services[i]
		text := strings.TrimPrefix(addressSuffix(&ms.Status), " at ")
		message, color := describe(ms)
		if message != "" {
			text = strings.TrimPrefix(text+"; "+message, "; ")
		}
		t.Rows = append(t.Rows, output.Row{Tone: color, Cells: []string{
			ms.Name, output.OrDash(ms.Status.Ready), versionText(ms.Status.Version),
			duration.HumanDuration(time.Since(ms.CreationTimestamp.Time)), output.OrDash(text),
		}})
	}
	if namespace == "" {
		t.AddNamespaces(func(row int) string { return services[row].Namespace })
	}
	if len(services) == 0 {
		t.Summary = workload.EmptySummary("services", namespace, "muster service deploy")
	}
	return t
}

func versionText(version int64) string {
	if version == 0 {
		return "-"
	}
	return strconv.FormatInt(version, 10)
}

func newStatusCommand(c *apiclient.Caller) *cobra.Command {
	return &cobra.Command{
		Use: "status NAME", Short: "Show the status and versions of a service", Args: cobra.ExactArgs(1),
		Example: "  muster service status shop",
		RunE: func(cmd *cobra.Command, args []string) error {
			conn, ms, err := openService(cmd.Context(), c, args[0])
			if err != nil {
				return err
			}
			versions, err := operationsFor(conn).Versions(cmd.Context(), ms)
			if err != nil {
				return err
			}
			terminal := output.TerminalOf(cmd.OutOrStdout())
			lines := slices.Concat(terminal.Lines(&serviceDetails(ms).Table), []string{""}, terminal.Lines(versionTable(ms, versions)))
			_, err = fmt.Fprintln(cmd.OutOrStdout(), strings.Join(lines, "\n"))
			return err
		},
	}
}

// serviceDetails returns the details that "muster service status" prints.
func serviceDetails(ms *v1alpha1.Microservice) *output.Details {
	f, s := &output.Details{}, &ms.Status
	f.Add("Service", ms.Name)
	f.Add("Queue", ms.Spec.Queue)
	f.Add("Ready", s.Ready)
	f.Add("Address", strings.TrimPrefix(addressSuffix(s), " at "))
	for _, c := range s.Conditions {
		if c.Status != metav1.ConditionTrue {
			f.Add("Not "+c.Type, c.Message)
		}
	}
	return f
}

// versionTable lists the versions of a service.
func versionTable(ms *v1alpha1.Microservice, versions []servicespec.VersionSummary) *output.Table {
	hasReadyPods := !strings.HasPrefix(ms.Status.Ready, "0/")
	t := &output.Table{Headings: []string{"VERSION", output.AgeHeading, "IMAGE", "OUTCOME"}}
	for _, v := range versions {
		if r := ms.Status.Rollout; r != nil { // The stable pods can have a version that has not served successfully yet.
			v.Serving = v.Number == r.From
			if r.Weight == 100 {
				v.Serving = v.Number == r.Version
			}
		}
		if v.Serving && hasReadyPods {
			v.Image += " (serving)"
		}
		outcome := output.OrDash(v.Outcome)
		if v.Message != "" {
			outcome += ": " + v.Message
		}
		t.Rows = append(t.Rows, output.Row{Cells: []string{
			versionText(v.Number), duration.HumanDuration(time.Since(v.Created)), v.Image, outcome,
		}})
	}
	return t
}
