package colocation

import (
	"context"
	"log/slog"
	"maps"
	"reflect"
	"slices"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/client-go/dynamic"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/node/colocation/guard"
)

const (
	// validity is the lifetime of a report, and renewal is the age at which an unchanged report is renewed.
	validity, renewal = time.Minute, 20 * time.Second
	requestTimeout    = 5 * time.Second
)

// report maintains the node's ColocationState. It has its own goroutine, so that a slow API server does not delay the guard.
type report struct {
	states dynamic.ResourceInterface
	log    *slog.Logger

	mu    sync.Mutex
	state v1alpha1.ColocationState
	// problems holds the messages by source and setting.
	problems map[string]map[string]string

	written v1alpha1.ColocationState
}

func (r *report) setProblem(setting string, err error) {
	r.setProblems(setting, map[string]error{setting: err})
}

// setProblems replaces the problems of one source.
func (r *report) setProblems(source string, errs map[string]error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	messages := map[string]string{}
	for setting, err := range errs {
		if err == nil {
			continue
		}
		// The first message stays, because the path in an error changes with the order of the pods.
		if messages[setting] = r.problems[source][setting]; messages[setting] == "" || setting == source {
			messages[setting] = err.Error()
		}
		if messages[setting] != r.problems[source][setting] {
			r.log.Warn("cannot apply a setting", "setting", setting, "error", err)
		}
	}
	r.problems[source] = messages
}

// update records a decision. Only this method extends the report's lifetime, so the report of a stuck guard expires.
func (r *report) update(pods []*pod, d guard.Decision, lends bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	s := v1alpha1.ColocationState{ExpiresAt: metav1.NewTime(time.Now().Add(validity)), Pods: map[v1alpha1.WorkloadClass]int32{}}
	messages := map[string]string{}
	for _, some := range r.problems {
		maps.Copy(messages, some)
	}
	for _, setting := range slices.Sorted(maps.Keys(messages)) {
		s.Problems = append(s.Problems, v1alpha1.ColocationProblem{Setting: setting, Message: messages[setting]})
	}
	if lends && messages["nri"] == "" && messages["psi"] == "" {
		s.LentMilliCPU = settle(r.state.LentMilliCPU, d.Lendable.CPU*1000, 50)
		s.LentMemoryMiB = settle(r.state.LentMemoryMiB, d.Lendable.Memory/mib, 32)
	}
	for _, p := range pods {
		s.Pods[p.class]++
	}
	if len(d.CPU) > 0 {
		s.Throttled = append(s.Throttled, corev1.ResourceCPU)
	}
	if len(d.Memory) > 0 && messages["memory.high"] == "" {
		s.Throttled = append(s.Throttled, corev1.ResourceMemory)
	}
	for _, uid := range slices.Sorted(maps.Keys(d.Evictions)) {
		s.Evictions = append(s.Evictions, v1alpha1.LentEviction{UID: uid, Resource: d.Evictions[uid]})
	}
	r.state = s
}

// settle returns the amount to publish, in whole steps. It ignores changes below 5 percent, because each change makes the
// scheduler plan its waiting gangs again.
func settle(published int32, amount float64, step int32) int32 {
	if difference := int32(amount) - published; max(difference, -difference) < max(published/20, step) {
		return published
	}
	return int32(amount) / step * step
}

// write sends the report if it has changed or needs a renewal.
func (r *report) write(ctx context.Context, node *corev1.Node) {
	r.mu.Lock()
	state := r.state
	r.mu.Unlock()
	renewed := r.written
	if renewed.ExpiresAt = state.ExpiresAt; reflect.DeepEqual(renewed, state) && state.ExpiresAt.Sub(r.written.ExpiresAt.Time) < renewal {
		return
	}
	fields, err := runtime.DefaultUnstructuredConverter.ToUnstructured(&state)
	if err == nil {
		object := &unstructured.Unstructured{Object: fields}
		object.SetGroupVersionKind(v1alpha1.GroupVersion.WithKind("ColocationState"))
		object.SetName(node.Name)
		object.SetOwnerReferences([]metav1.OwnerReference{{APIVersion: "v1", Kind: "Node", Name: node.Name, UID: node.UID}})
		ctx, cancel := context.WithTimeout(ctx, requestTimeout)
		defer cancel()
		_, err = r.states.Apply(ctx, node.Name, object, metav1.ApplyOptions{FieldManager: "muster-node", Force: true})
	}
	if err == nil {
		r.written = state
	} else if ctx.Err() == nil {
		r.log.Error("cannot write the ColocationState", "error", err)
	}
}
