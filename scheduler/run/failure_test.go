package run

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	v1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/sets"
	"k8s.io/client-go/tools/events"
	fwk "k8s.io/kube-scheduler/framework"
	kubescheduler "k8s.io/kubernetes/pkg/scheduler"
	"k8s.io/kubernetes/pkg/scheduler/framework"
	"k8s.io/kubernetes/pkg/scheduler/framework/plugins/names"

	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/plugin"
)

// unfit returns the status that schedulePod returns when no node fits.
func unfit(absent *fwk.Status, byNode map[string]*fwk.Status, plugins ...string) *fwk.Status {
	d := framework.Diagnosis{NodeToStatus: framework.NewDefaultNodeToStatus(), UnschedulablePlugins: sets.New(plugins...)}
	if absent != nil {
		d.NodeToStatus.SetAbsentNodesStatus(absent)
	}
	for node, s := range byNode {
		d.NodeToStatus.Set(node, s)
	}
	return fwk.NewStatus(fwk.Unschedulable).WithError(&framework.FitError{Pod: &v1.Pod{}, NumAllNodes: 3, Diagnosis: d})
}

func refusal(r plugin.Refusal) *fwk.Status {
	return fwk.NewStatus(fwk.UnschedulableAndUnresolvable, r.Reason).WithError(&r).WithPlugin(plugin.Name)
}

func TestWhyAMemberFailed(t *testing.T) {
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	wrapped := func(point string, err error) *fwk.Status {
		return fwk.AsStatus(fmt.Errorf("running %s plugin %q: %w", point, "P", err))
	}
	for name, tc := range map[string]struct {
		ctx    context.Context
		status *fwk.Status
		roams  bool
		want   core.Parked
	}{
		"Filter refused its node": {
			status: unfit(fwk.NewStatus(fwk.UnschedulableAndUnresolvable, "other nodes"), map[string]*fwk.Status{"planned": fwk.NewStatus(fwk.Unschedulable, "apart").WithPlugin("InterPodAffinity")}),
			want:   core.Parked{Veto: true, Node: "planned", Plugin: "InterPodAffinity", Reason: "apart"},
		},
		"its node seemed to have a taint still": {
			status: unfit(fwk.NewStatus(fwk.UnschedulableAndUnresolvable, "other nodes"), map[string]*fwk.Status{"planned": fwk.NewStatus(fwk.Unschedulable, "a taint").WithPlugin("TaintToleration")}),
			want:   core.Parked{Veto: true, Node: "planned", Plugin: "TaintToleration", Reason: "a taint", Passing: true},
		},
		"capacity on its node was not free yet": {
			status: unfit(fwk.NewStatus(fwk.UnschedulableAndUnresolvable, "other nodes"), map[string]*fwk.Status{"planned": fwk.NewStatus(fwk.Unschedulable, "Insufficient cpu").WithPlugin("NodeResourcesFit")}),
			want:   core.Parked{Veto: true, Node: "planned", Plugin: "NodeResourcesFit", Reason: "Insufficient cpu", Passing: true},
		},
		"the cache still has a victim on the planned node of a member that roams": {
			roams: true,
			status: unfit(fwk.NewStatus(fwk.Unschedulable, "another pool"), map[string]*fwk.Status{
				"planned": fwk.NewStatus(fwk.Unschedulable, "Insufficient cpu").WithPlugin("NodeResourcesFit"),
			}, "NodeResourcesFit", "NodeAffinity"),
			want: core.Parked{Veto: true, Plugin: "NodeAffinity, NodeResourcesFit", Reason: "Insufficient cpu", Passing: true},
		},
		"no node took a member that roams": {
			roams: true,
			status: unfit(fwk.NewStatus(fwk.Unschedulable, "no capacity"), map[string]*fwk.Status{
				"planned": fwk.NewStatus(fwk.Unschedulable, "apart").WithPlugin("InterPodAffinity"),
			}, "NodeResourcesFit", "InterPodAffinity"),
			want: core.Parked{Veto: true, Plugin: "InterPodAffinity, NodeResourcesFit", Reason: "apart"},
		},
		"another plugin's PreFilter refused": {
			status: unfit(fwk.NewStatus(fwk.UnschedulableAndUnresolvable, "no claim").WithPlugin("VolumeBinding"), nil),
			want:   core.Parked{Veto: true, Node: "planned", Plugin: "VolumeBinding", Reason: "no claim"},
		},
		"our PreFilter refused a node that was to be checked": {
			status: unfit(refusal(plugin.Refusal{Node: "checked", Reason: "overdrawn"}), nil),
			want:   core.Parked{Veto: true, Node: "checked", Plugin: "Muster", Reason: "overdrawn", Passing: true},
		},
		"its plan has gone before the cycle": {
			status: unfit(refusal(plugin.Refusal{Stale: true, Reason: "taken back"}), nil),
			want:   core.Parked{Node: "planned", Plugin: "Muster", Reason: "taken back"},
		},
		"the latch was shut": {
			status: refusal(plugin.Refusal{Stale: true, Reason: "planned again"}),
			want:   core.Parked{Node: "planned", Plugin: "Muster", Reason: "planned again"},
		},
		"the bind failed": {
			status: wrapped("Bind", &plugin.Refusal{Node: "planned", BindFailed: true, Reason: "bind: no"}),
			want:   core.Parked{Node: "planned", Plugin: "Muster", Reason: "bind: no", BindFailed: true},
		},
		"PreBind failed": {
			status: wrapped("PreBind", errors.New("no volume")),
			want:   core.Parked{Veto: true, Node: "planned", Plugin: "P", Reason: `running PreBind plugin "P": no volume`},
		},
		"Reserve failed": {
			status: wrapped("Reserve", errors.New("raced")),
			want:   core.Parked{Veto: true, Node: "planned", Plugin: "P", Reason: `running Reserve plugin "P": raced`},
		},
		"Reserve refused": {
			status: unfit(nil, map[string]*fwk.Status{"planned": fwk.NewStatus(fwk.Unschedulable, "full").WithPlugin("P")}),
			want:   core.Parked{Veto: true, Node: "planned", Plugin: "P", Reason: "full"},
		},
		"there are no nodes": {
			status: fwk.NewStatus(fwk.UnschedulableAndUnresolvable).WithError(kubescheduler.ErrNoNodesAvailable),
			want:   core.Parked{Veto: true, Node: "planned", Plugin: "kube-scheduler", Reason: kubescheduler.ErrNoNodesAvailable.Error()},
		},
		"the scheduler stops": {
			ctx: ended, status: wrapped("PreBind", context.Canceled),
			want: core.Parked{Node: "planned", Plugin: "P", Reason: `running PreBind plugin "P": context canceled`},
		},
	} {
		t.Run(name, func(t *testing.T) {
			ctx := tc.ctx
			if ctx == nil {
				ctx = t.Context()
			}
			if got := explainFailure(ctx, tc.status, core.Placement{Node: "planned", Roams: tc.roams}); got != tc.want {
				t.Errorf("got  %+v\nwant %+v", got, tc.want)
			}
		})
	}
}

type recorded struct{ *events.FakeRecorder }

func (r recorded) Eventf(regarding, _ runtime.Object, _, reason, _, _ string, _ ...any) {
	r.Events <- regarding.(metav1.Object).GetName() + " " + reason
}

func TestNoEventIsWrittenForAMember(t *testing.T) {
	q := quiet{recorded{events.NewFakeRecorder(10)}, func(p *v1.Pod) bool { return p.Name == "member" }}
	for _, name := range []string{"member", "single"} {
		q.Eventf(&v1.Pod{ObjectMeta: metav1.ObjectMeta{Name: name}}, nil, v1.EventTypeNormal, "Scheduled", "Binding", "")
	}
	q.Eventf(&v1.Node{ObjectMeta: metav1.ObjectMeta{Name: "node"}}, nil, v1.EventTypeNormal, "X", "Y", "")
	out := q.EventRecorderLogger.(recorded).Events
	if len(out) != 2 || <-out != "single Scheduled" || <-out != "node X" {
		t.Error("not the events of the single pod and the node")
	}
}

// The loop can learn of a pod's end before kube-scheduler's cache does.
func TestRejectionsFromThePodCacheAreReportedLater(t *testing.T) {
	for _, c := range []struct {
		plugin       string
		roams, later bool
	}{
		{plugin: names.NodeResourcesFit, later: true},
		{plugin: names.NodePorts, later: true},
		{plugin: names.NodeResourcesFit, roams: true},
		{plugin: names.VolumeBinding},
	} {
		var posted []core.Event
		var delayed []func()
		f := failures{
			post:  func(e core.Event) { posted = append(posted, e) },
			after: func(_ time.Duration, post func()) *time.Timer { delayed = append(delayed, post); return nil },
		}
		f.report(core.Parked{ID: "pod", Plugin: c.plugin}, core.Placement{Roams: c.roams})
		if later := len(posted) == 0; later != c.later {
			t.Errorf("%+v: reported later: %t", c, later)
		}
		for _, post := range delayed {
			post()
		}
		if len(posted) != 1 {
			t.Errorf("%+v: reported %d times", c, len(posted))
		}
	}
}
