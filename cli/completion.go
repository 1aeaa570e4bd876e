package cli

import (
	"context"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/rest"

	explainv1 "muster.sh/muster/api/explain/v1"
	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/internal/job/jobview"
	"muster.sh/muster/internal/kube/schedulerclient"
)

// completionTimeout limits how long shell completion waits for the cluster to return object names.
const completionTimeout = 5 * time.Second

// completedKinds maps a top-level command to the kinds that the command and its subcommands accept as NAME.
var completedKinds = map[string][]*jobview.Kind{
	"status": jobview.All, "logs": jobview.All, "explain": jobview.All, "top": jobview.All, "exec": jobview.All, "port-forward": jobview.All,
	"kill": jobview.Jobs, "cancel": jobview.Jobs, "suspend": jobview.Jobs, "resume": jobview.Jobs,
	"retry": jobview.Jobs, "wait": jobview.Jobs, "run": jobview.Schedules,
	"ui":       {jobview.Spark, jobview.Submitted},
	"notebook": {jobview.Notebook}, "service": {jobview.Microservice}, "vm": {jobview.LightVM},
}

// completer looks up names for shell completion.
type completer struct{ *apiclient.Caller }

// nameLister returns the candidates for a word that begins with prefix. It may return other names too.
type nameLister func(ctx context.Context, prefix string) ([]string, error)

// addCompletions adds shell completion of workload, alert rule, queue and namespace names to the command tree.
func (c completer) addCompletions(root *cobra.Command) {
	cobra.CheckErr(root.RegisterFlagCompletionFunc("namespace", completeFlag(c.namespaceNames)))
	for _, cmd := range root.Commands() {
		var names nameLister
		if kinds := completedKinds[cmd.Name()]; kinds != nil {
			names = c.workloadNames(kinds)
		} else if cmd.Name() == "alert" {
			names = c.alertRuleNames
		}
		c.addCompletionsBelow(cmd, names)
	}
}

func (c completer) addCompletionsBelow(cmd *cobra.Command, arguments nameLister) {
	for _, child := range cmd.Commands() {
		c.addCompletionsBelow(child, arguments)
	}
	for flag, names := range map[string]nameLister{
		"queue": c.queueNames, "after": c.workloadNames(jobview.Jobs), "target": c.workloadNames(jobview.All),
	} {
		if cmd.Flags().Lookup(flag) != nil {
			cobra.CheckErr(cmd.RegisterFlagCompletionFunc(flag, completeFlag(names)))
		}
	}
	usage := strings.Fields(cmd.Use)
	if arguments == nil || len(usage) < 2 || !strings.Contains(usage[1], "NAME") || cmd.Name() == "create" {
		return
	}
	cmd.ValidArgsFunction = func(cmd *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
		if len(args) > 0 && !strings.HasSuffix(usage[1], "...") {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		return candidates(cmd.Context(), arguments, prefix, args), cobra.ShellCompDirectiveNoFileComp
	}
}

func completeFlag(list nameLister) cobra.CompletionFunc {
	return func(cmd *cobra.Command, _ []string, prefix string) ([]string, cobra.ShellCompDirective) {
		return candidates(cmd.Context(), list, prefix, nil), cobra.ShellCompDirectiveNoFileComp
	}
}

// candidates returns the sorted names that begin with prefix and are not used yet. Errors go to cobra's debug log,
// because a message would corrupt the command line.
func candidates(ctx context.Context, list nameLister, prefix string, used []string) []string {
	ctx, cancel := context.WithTimeout(ctx, completionTimeout)
	defer cancel()
	names, err := list(ctx, prefix)
	if err != nil {
		cobra.CompDebugln(err.Error(), false)
	}
	names = slices.DeleteFunc(names, func(name string) bool { return !strings.HasPrefix(name, prefix) || slices.Contains(used, name) })
	slices.Sort(names)
	return slices.Compact(names)
}

// workloadNames returns a lister for the names of the namespace's workloads of the given kinds. A name is completed as
// KIND/NAME in two cases: the user has typed a kind, or workloads of several kinds share the name and the user has not
// begun to type that name.
func (c completer) workloadNames(kinds []*jobview.Kind) nameLister {
	return func(ctx context.Context, prefix string) ([]string, error) {
		wanted := kinds
		typedKind, _, qualified := strings.Cut(prefix, "/")
		if qualified {
			k := jobview.Named(typedKind)
			if len(kinds) == 1 || !slices.Contains(kinds, k) {
				return nil, nil
			}
			wanted = []*jobview.Kind{k}
		}
		found, err := c.kindsByName(ctx, wanted)
		var names []string
		for name, owners := range found {
			switch {
			case qualified:
				names = append(names, typedKind+"/"+name)
			case len(owners) == 1 || prefix != "" && strings.HasPrefix(name, prefix): // The command then lists the kinds.
				names = append(names, name)
			default:
				for _, k := range owners {
					names = append(names, k.Name+"/"+name)
				}
			}
		}
		return names, err
	}
}

// kindsByName returns the names of the workloads in the namespace, each with the kinds that have a workload of that name.
// It skips the kinds that the cluster lacks or that the user may not list.
func (c completer) kindsByName(ctx context.Context, kinds []*jobview.Kind) (map[string][]*jobview.Kind, error) {
	namespace, config, err := c.RequireCluster()
	if err != nil {
		return nil, err
	}
	config.QPS, config.WarningHandler = -1, rest.NoWarnings{}
	objects, err := dynamic.NewForConfig(config) // This client needs no discovery, which would ignore the timeout.
	if err != nil {
		return nil, err
	}
	var (
		mu    sync.Mutex
		lists sync.WaitGroup
		found = map[string][]*jobview.Kind{}
	)
	for _, k := range kinds {
		lists.Go(func() {
			list, err := objects.Resource(k.Resource()).Namespace(namespace).List(ctx, metav1.ListOptions{LabelSelector: k.Selector().String()})
			if err != nil {
				return
			}
			mu.Lock()
			defer mu.Unlock()
			for i := range list.Items {
				if o := &list.Items[i]; k.IsChosen(o) {
					found[o.GetName()] = append(found[o.GetName()], k)
				}
			}
		})
	}
	lists.Wait()
	return found, nil
}

func (c completer) alertRuleNames(ctx context.Context, _ string) ([]string, error) {
	namespace, config, err := c.RequireCluster()
	if err != nil {
		return nil, err
	}
	objects, err := dynamic.NewForConfig(config)
	if err != nil {
		return nil, err
	}
	list, err := objects.Resource(v1alpha1.GroupVersion.WithResource("alertrules")).Namespace(namespace).List(ctx, metav1.ListOptions{})
	if err != nil {
		return nil, err
	}
	names := make([]string, len(list.Items))
	for i := range list.Items {
		names[i] = list.Items[i].GetName()
	}
	return names, nil
}

func (c completer) queueNames(ctx context.Context, _ string) ([]string, error) {
	a := &apiclient.Scheduler{Caller: c.Caller}
	queues, err := schedulerclient.AllQueues(func(query url.Values) (*explainv1.QueueList, error) { return a.QueuePage(ctx, query) })
	names := make([]string, len(queues))
	for i := range queues {
		names[i] = queues[i].Name
	}
	return names, err
}

// namespaceNames lists the cluster's namespaces or, after a login, the namespaces in which the user may submit jobs.
func (c completer) namespaceNames(ctx context.Context, _ string) ([]string, error) {
	s, err := c.Server()
	if err != nil {
		return nil, err
	}
	if s != nil {
		me, err := s.Me(ctx)
		return me.Namespaces, err
	}
	conn, err := c.Connect()
	if err != nil {
		return nil, err
	}
	list, err := conn.Kube.CoreV1().Namespaces().List(ctx, metav1.ListOptions{})
	if err != nil {
		return nil, err
	}
	names := make([]string, len(list.Items))
	for i := range list.Items {
		names[i] = list.Items[i].Name
	}
	return names, nil
}
