package localcluster

import (
	"context"
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"muster.sh/muster/internal/dev/localcluster/guest"
)

// colocationConfig returns the scheduler's configuration for workload classes and lent capacity.
func (s *Spec) colocationConfig() string {
	if !s.Colocation {
		return ""
	}
	return "colocation: {enabled: true, lending: true}"
}

func (c *Cluster) startColocationOnNodes(ctx context.Context) error {
	if !c.spec.Colocation || c.spec.Nodes == 0 {
		return nil
	}
	return c.steps.run(ctx, "colocation agent", func(ctx context.Context) error { return c.StartColocation(ctx, c.spec.ColocationArgs...) })
}

// StartColocation applies the chart's colocation agent and admission policies. args are additional flags for the agent.
func (c *Cluster) StartColocation(ctx context.Context, args ...string) error {
	objects, err := renderColocation()
	if err != nil {
		return err
	}
	daemons := objects[slices.IndexFunc(objects, func(o *unstructured.Unstructured) bool { return o.GetKind() == "DaemonSet" })]
	containers, _, _ := unstructured.NestedFieldNoCopy(daemons.Object, "spec", "template", "spec", "containers")
	agent := containers.([]any)[0].(map[string]any)
	for _, arg := range args {
		agent["args"] = append(agent["args"].([]any), arg)
	}
	if len(c.guests) > 0 { // Guests have no kube-proxy.
		agent["env"] = append(agent["env"].([]any), map[string]any{"name": "KUBERNETES_SERVICE_HOST", "value": guest.HostIP.String()},
			map[string]any{"name": "KUBERNETES_SERVICE_PORT", "value": fmt.Sprint(c.state.Ports[portAPIServer])})
	} else if len(c.nodes) == 0 { // Simulated nodes need only the policies.
		objects = slices.DeleteFunc(objects, func(o *unstructured.Unstructured) bool { return o == daemons })
	}
	if err := c.applyNodePrograms(ctx, objects); err != nil || len(c.nodes) == 0 {
		return err
	}
	return c.awaitDaemonSet(ctx, ColocationName)
}
