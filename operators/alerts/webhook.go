package alerts

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"time"

	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/retry"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/operators/alerts/plan"
)

// maxPost limits the size of a post from Alertmanager.
const maxPost = 32 << 20

// postedAlert is an alert in a post from Alertmanager. Its status is firing or resolved.
type postedAlert struct {
	Status           string
	Labels           alertLabels
	StartsAt, EndsAt time.Time
}

// receive handles Alertmanager's webhook on any replica. It records firing alerts, and the leader delivers their
// notifications. Alertmanager repeats a post after a 5xx response.
func (r *reconciler) receive(w http.ResponseWriter, request *http.Request) {
	if request.Method != http.MethodPost {
		http.Error(w, "use POST", http.StatusMethodNotAllowed)
		return
	}
	var post struct{ Alerts []postedAlert }
	if err := json.NewDecoder(http.MaxBytesReader(w, request.Body, maxPost)).Decode(&post); err != nil {
		http.Error(w, "the body is not a webhook message of Alertmanager: "+err.Error(), http.StatusBadRequest)
		return
	}
	byRule := map[client.ObjectKey][]postedAlert{}
	for _, a := range post.Alerts {
		key := client.ObjectKey{Namespace: a.Labels.Namespace, Name: a.Labels.Rule}
		if a.Labels.Name == ruleAlert && r.watches(key.Namespace) {
			byRule[key] = append(byRule[key], a)
		}
	}
	var errs []error
	for key, alerts := range byRule {
		errs = append(errs, retry.RetryOnConflict(retry.DefaultBackoff, func() error { return r.record(request.Context(), key, alerts) }))
	}
	if err := errors.Join(errs...); err != nil {
		ctrl.Log.WithName("alerts").Info("cannot record alerts", "error", err)
		http.Error(w, "cannot record the alerts; see the log of muster-operators", http.StatusServiceUnavailable)
	}
}

// record takes only the workloads' UIDs from the alerts. Names and values come from the store, and all else from the rule.
func (r *reconciler) record(ctx context.Context, key client.ObjectKey, alerts []postedAlert) error {
	ar := &v1alpha1.AlertRule{}
	if err := r.catalog.cache.Get(ctx, key, ar); err != nil {
		return client.IgnoreNotFound(err)
	}
	e, err := r.catalog.lookup(ctx, ar)
	// The values are incomplete right after an outage. The leader finds the alerts in Alertmanager when the outage ends.
	if err != nil || e.err != nil || ar.Status.State == v1alpha1.AlertUnavailable {
		return err
	}
	o := &plan.Observation{Time: r.now(), Workloads: map[types.UID]plan.Workload{}}
	var lastChange time.Time
	for _, a := range alerts {
		changed := a.EndsAt
		if a.Status == "firing" && a.Labels.Condition == e.Key() {
			o.Workloads[a.Labels.UID], changed = plan.Workload{Firing: true}, a.StartsAt
		}
		if changed.After(lastChange) {
			lastChange = changed
		}
	}
	if len(o.Workloads) == 0 {
		return nil
	}
	samples, err := r.monitor.store.Instant(ctx, e.ValuesQuery(key.Namespace), o.Time)
	if err != nil {
		return err
	}
	for _, sample := range samples {
		if ruleOf(sample) == key {
			setValue(o.Workloads, sample)
		}
	}
	before := ar.Status.DeepCopy()
	plan.NewStep(ar, e.Rule.Rule, e.destinations, r.now()).Receive(o, lastChange)
	if equality.Semantic.DeepEqual(before, &ar.Status) {
		return nil
	}
	return client.IgnoreNotFound(r.client.Status().Update(ctx, ar))
}
