package queues

import (
	"context"
	"fmt"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/test/testcluster"
)

const gpuJob = `{apiVersion: batch/v1, kind: Job, metadata: {name: %s, namespace: default}, spec: {template: {
  metadata: {labels: {muster.sh/queue: lab}, annotations: {muster.sh/gang-members: "1"}},
  spec: {schedulerName: muster, restartPolicy: Never, containers: [{name: main, image: simulated, resources: {limits: {nvidia.com/gpu: 2}}}]}}}}`

// The users create their Jobs as kubectl does, so only admission records them.
func TestLimitsPerUserAndABudget(t *testing.T) {
	slowtest.Skip(t)
	ctx, c := testcluster.Start(t, testcluster.Spec{
		Scheduler: testcluster.Muster, Nodes: 1, Shape: "cpu=8,memory=64Gi,nvidia.com/gpu=8", API: true, Config: "queues: {identifyUsers: true}\n",
	})
	s := &fixture{t: t, ctx: ctx, c: c}
	submit := func(user, name string) {
		config := rest.CopyConfig(c.RESTConfig())
		config.Impersonate = rest.ImpersonationConfig{UserName: user, Groups: []string{"system:masters"}}
		as, err := client.New(config, client.Options{})
		s.must(err)
		jobs, err := testcluster.Objects(fmt.Sprintf(gpuJob, name), "Job")
		s.must(err)
		s.must(wait.PollUntilContextCancel(ctx, 100*time.Millisecond, true, func(ctx context.Context) (bool, error) { // Policies load in the background.
			trial := jobs[0].DeepCopy()
			err := as.Create(ctx, trial, client.DryRunAll)
			return trial.GetAnnotations()[v1alpha1.SubmittedByAnnotation] == user, err
		}))
		s.must(as.Create(ctx, jobs[0]))
	}
	s.createQueue("lab", "", "default")
	submit("ann", "ann-1")
	s.run("ann-1", 1)
	s.patch(queues.Resource, "lab", `{"metadata":{"annotations":{"muster.sh/max-per-user":"nvidia.com/gpu=3","muster.sh/max-running":"many"}}}`)
	s.awaitEvent("lab", "SettingIgnored", `muster.sh/max-running="many" is ignored`)
	submit("ann", "ann-2")
	s.awaitEvent("ann-2", "GangAtLimit", "each user of queue lab may have at most 3 GPUs")
	s.must(c.Outage(ctx, testcluster.MusterComponent))
	submit("bob", "bob-1")
	s.run("bob-1", 1)
	s.await("ann's second job still waits", func(pods []*corev1.Pod) bool {
		return testcluster.Count(pods, func(p *corev1.Pod) bool { return has("ann-2")(p) && p.Spec.NodeName == "" }) == 1
	})
	s.requireOutput("explain ann-2", "user ann has 2 GPUs")
	s.requireOutput("whatif 1 --gpus 2 --queue lab --as bob --as-group system:masters", "at most 3 GPUs")
	s.requireOutput("whatif 1 --gpus 2 --queue lab --as eve --as-group system:masters", "would start now")

	s.patch(queues.Resource, "lab", `{"metadata":{"annotations":{"muster.sh/max-per-user":null,"muster.sh/gpu-hours-per-month":"0.0001"}}}`)
	s.awaitEvent("lab", "BudgetUsedUp", "running jobs continue")
	s.requireOutput("queues", "of 0.0001 GPU hours used this month; goes last")
	s.run("ann-", 2)
	c.RequireNoFault(t, 0)
}
