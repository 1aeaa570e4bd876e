package run

import (
	"context"
	"fmt"

	"k8s.io/apimachinery/pkg/types"
	utilfeature "k8s.io/apiserver/pkg/util/feature"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	"k8s.io/kubernetes/pkg/features"

	config "muster.sh/muster/api/config/v1alpha1"
	"muster.sh/muster/scheduler/effects"
	"muster.sh/muster/scheduler/source"
)

// Clients holds the API clients that a scheduler uses.
type Clients struct {
	// Kubernetes is the client for built-in kinds.
	Kubernetes kubernetes.Interface
	// Dynamic is the client for PodGroups, Queues, Reservations and capacity requests.
	Dynamic dynamic.Interface
}

// RunOn runs the scheduler with the given clients until ctx is canceled. It is like Run, but without leader election
// and HTTP endpoints, and the caller provides the connection to the cluster. It exists to benchmark the scheduler
// against a fake API server.
//
// begin is called once, after the existing state is loaded. No decision is made before it returns.
func RunOn(ctx context.Context, c *config.SchedulerConfiguration, clients Clients, begin func()) error {
	e, on, err := build(ctx, c, nil, clients, nil)
	if err != nil {
		return err
	}
	e.feed = gate{feed: e.feed, loop: e.loop, begin: begin}
	if err := e.sync(ctx, on); err != nil {
		return unlessEnded(ctx, err)
	}
	return e.act(ctx)
}

// build creates an engine with all its dependencies, without starting it.
func build(
	ctx context.Context, c *config.SchedulerConfiguration, server *rest.Config, clients Clients, gates map[string]bool,
) (*engine, cluster, error) {
	on := cluster{rest: server, Clients: clients}
	if err := setGates(ctx, clients.Kubernetes.Discovery(), gates); err != nil {
		return nil, on, err
	}
	on.informers, on.pods = newInformers(clients.Kubernetes, source.TransformOptions{
		SchedulerNames: c.GangSchedulerNames(), BindNamespaces: c.Queues.BindNamespaces, KueuePodGroups: c.Gangs.KueuePodGroups,
	})
	e, err := assemble(ctx, c, on)
	if err != nil {
		return nil, on, err
	}
	return e, on, e.connect(c, on)
}

func newClients(server *rest.Config) (Clients, error) {
	client, err := kubernetes.NewForConfig(server)
	if err != nil {
		return Clients{}, fmt.Errorf("API client: %w", err)
	}
	dynamicClient, err := dynamic.NewForConfig(server)
	if err != nil {
		return Clients{}, fmt.Errorf("API client: %w", err)
	}
	return Clients{Kubernetes: client, Dynamic: dynamicClient}, nil
}

// connect attaches the event source and the effects to an engine.
func (e *engine) connect(c *config.SchedulerConfiguration, on cluster) error {
	learnedIn := types.NamespacedName{Namespace: c.LeaderElection.ResourceNamespace, Name: c.LeaderElection.ResourceName + "-runtimes"}
	in, err := source.New(source.Config{
		Client: on.Kubernetes, Dynamic: on.Dynamic, Informers: on.informers, Pods: on.pods, SchedulerNames: c.GangSchedulerNames(),
		ConfigMapTimeout: c.Spark.ConfigMapTimeout.Duration, MinExecutorsFloor: int(*c.Spark.MinExecutorsFloor),
		ExtendedResourceToleration: c.Spark.ExtendedResourceToleration,
		SettleTime:                 c.Spark.SettleTime.Duration, EmptyPodGroups: takesEmptyGroups(c),
		LearnedIn:      learnedIn,
		Budgets:        c.Consolidation.Enabled || *c.Reclaim.Enabled,
		BindNamespaces: c.Queues.BindNamespaces, IdentifyUsers: c.Queues.IdentifyUsers,
		Classes: c.Colocation.Enabled, Lending: c.Colocation.Lending,
		Recorder: e.broadcast.NewRecorder(scheme.Scheme, c.SchedulerName),
		Devices:  utilfeature.DefaultFeatureGate.Enabled(features.DynamicResourceAllocation),
	})
	if err != nil {
		return err
	}
	unbound := e.unbound
	if c.Queues.BindNamespaces {
		unbound = nil
	}
	imageNeeds := e.imageNeeds
	if !c.PrePull.Enabled {
		imageNeeds = nil
	}
	out, err := effects.New(effects.Config{
		Client: on.Kubernetes, Dynamic: on.Dynamic, SchedulerName: c.SchedulerName,
		Post: e.loop.Post, Pod: in.Pod, Ended: in.Ended, Queues: e.queueRecords, Unbound: unbound, Autoscaling: autoscaling(&c.Autoscaling),
		Learned: e.learned, LearnedIn: learnedIn, ImageNeeds: imageNeeds, ExpectedPod: in.ExpectedPod,
		Windows: e.windowRecords, Unpublished: in.Unpublished, Grants: e.classGrants,
		Colocation: e.colocation(c.Colocation, in), NodeEvictions: in.NodeEvictions, Dependents: in.Dependents,
	})
	if err != nil {
		return err
	}
	e.feed, e.writes, e.podsOf, e.uncharged = in, out, in.PodsOf, in.Uncharged
	e.imagePullStatus = out.ImagePullStatus
	e.quarantine = in.Quarantine
	e.pod, e.withNodeGroups, e.expectedShape, e.priority = in.Pod, in.WithNodeGroups, in.ExpectedShape, in.Priority
	return nil
}
