package alertspec

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/util/retry"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/fault"
	"muster.sh/muster/internal/kube/apistatus"
	"muster.sh/muster/internal/kube/lenient"
)

const (
	// reviewTimeout limits the wait for the controller to accept or reject a change.
	reviewTimeout = 10 * time.Second
	// deliveryTimeout limits the wait for the first attempt at each delivery of a test.
	deliveryTimeout = 35 * time.Second
)

// Client changes AlertRules, and waits briefly for the controller. Its methods update the rule that they are given.
type Client struct{ Objects client.Client }

// Create creates a rule from its metadata and the options. If the controller rejects the rule, Create deletes it.
func (c Client) Create(ctx context.Context, rule *v1alpha1.AlertRule, o *Options) error {
	if err := o.Apply(rule); err != nil {
		return err
	}
	if err := c.Objects.Create(ctx, rule); err != nil {
		return fromSchema(err)
	}
	return c.undoIfRejected(ctx, rule, func() error { return client.IgnoreNotFound(c.Delete(ctx, rule)) })
}

// Change applies options to a rule. If the controller rejects the result, Change restores the earlier settings.
func (c Client) Change(ctx context.Context, rule *v1alpha1.AlertRule, o *Options) error {
	var before *v1alpha1.AlertRuleSpec
	if err := c.update(ctx, rule, func() error {
		before = rule.Spec.DeepCopy()
		return o.Apply(rule)
	}); err != nil {
		return err
	}
	changed := rule.Generation
	return c.undoIfRejected(ctx, rule, func() error {
		return c.update(ctx, rule, func() error {
			if rule.Generation == changed { // A later change takes precedence.
				rule.Spec = *before
			}
			return nil
		})
	})
}

// Delete deletes a rule.
func (c Client) Delete(ctx context.Context, rule *v1alpha1.AlertRule) error {
	return c.Objects.Delete(ctx, rule, client.Preconditions{UID: &rule.UID})
}

// Silence suppresses a rule's notifications for a duration from now. The duration 0 ends a silence.
func (c Client) Silence(ctx context.Context, rule *v1alpha1.AlertRule, duration time.Duration) error {
	if err := c.update(ctx, rule, func() error {
		if rule.Spec.SilencedUntil = nil; duration > 0 {
			rule.Spec.SilencedUntil = new(metav1.NewTime(time.Now().Add(duration)))
		}
		return nil
	}); err != nil {
		return err
	}
	return c.await(ctx, rule, reviewTimeout, IsReviewed)
}

// Test sends a test notification, and returns it after the first attempt at each delivery. After a timeout, it returns
// the notification with deliveries that have no attempt yet.
func (c Client) Test(ctx context.Context, rule *v1alpha1.AlertRule) (*v1alpha1.AlertNotification, error) {
	refusal := func() error {
		return apistatus.Conflict("the test has not been sent: %s", rule.Status.Message)
	}
	if err := c.update(ctx, rule, func() error {
		if IsReviewed(rule) && rule.Status.State == v1alpha1.AlertInvalid {
			return refusal()
		}
		rule.Spec.Test = max(rule.Spec.Test, rule.Status.Test) + 1
		return nil
	}); err != nil {
		return nil, err
	}
	requested := rule.Spec.Test
	if err := c.await(ctx, rule, reviewTimeout, IsReviewed); err != nil {
		return nil, err
	}
	if !IsReviewed(rule) {
		return nil, apistatus.Conflict("the test has not been sent: %s", notReviewed)
	}
	i := slices.IndexFunc(rule.Status.Notifications, func(n v1alpha1.AlertNotification) bool { return n.Type == v1alpha1.NotificationTest })
	if rule.Status.Test < requested || i < 0 {
		return nil, refusal()
	}
	test := rule.Status.Notifications[i].DeepCopy()
	return test, c.await(ctx, rule, deliveryTimeout, func(rule *v1alpha1.AlertRule) bool {
		for _, n := range rule.Status.Notifications {
			if n.ID == test.ID {
				n.DeepCopyInto(test)
			}
		}
		return !slices.ContainsFunc(test.Deliveries, func(d v1alpha1.AlertDelivery) bool {
			return d.Result == v1alpha1.DeliveryPending && d.Attempts == 0
		})
	})
}

// update calls change and stores the result. After a conflict, it reads the rule again and starts over.
func (c Client) update(ctx context.Context, rule *v1alpha1.AlertRule, change func() error) error {
	stale := false
	return fromSchema(retry.RetryOnConflict(retry.DefaultRetry, func() error {
		if stale {
			if err := c.refresh(ctx, rule); err != nil {
				return err
			}
		}
		stale = true
		if problem := lenient.Problem(rule); problem != "" {
			return apistatus.Conflict("cannot change alert rule %s: %s; correct the rule with kubectl edit, or delete it", rule.Name, problem)
		}
		if err := change(); err != nil {
			return err
		}
		return c.Objects.Update(ctx, rule)
	}))
}

func (c Client) refresh(ctx context.Context, rule *v1alpha1.AlertRule) error {
	current := &v1alpha1.AlertRule{}
	if err := c.Objects.Get(ctx, client.ObjectKeyFromObject(rule), current); err != nil {
		return err
	}
	if current.UID != rule.UID {
		return apistatus.Conflict("alert rule %s was deleted and created again during the request", rule.Name)
	}
	*rule = *current
	return nil
}

// await reads a rule until it is done. A timeout is not an error.
func (c Client) await(ctx context.Context, rule *v1alpha1.AlertRule, timeout time.Duration, done func(*v1alpha1.AlertRule) bool) error {
	pauses := wait.Backoff{Duration: 25 * time.Millisecond, Factor: 2, Steps: 6}
	for deadline := time.Now().Add(timeout); !done(rule) && time.Now().Before(deadline); {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(pauses.Step()):
		}
		if err := c.refresh(ctx, rule); err != nil {
			return err
		}
	}
	return nil
}

// undoIfRejected waits for the controller. If the controller rejects the rule, it calls undo and returns the reason.
func (c Client) undoIfRejected(ctx context.Context, rule *v1alpha1.AlertRule, undo func() error) error {
	if err := c.await(ctx, rule, reviewTimeout, IsReviewed); err != nil {
		return err
	}
	if !IsReviewed(rule) || rule.Status.State != v1alpha1.AlertInvalid {
		return nil
	}
	reason := fault.Invalid("", rule.Status.Message)
	if path, problem, found := strings.Cut(reason.Problem, ": "); found && strings.HasPrefix(path, "spec.") {
		reason = invalid(path, problem) // The field only selects the flag or the form field at which the problem is shown.
	}
	if err := undo(); err != nil {
		reason.Problem += fmt.Sprintf("; the invalid rule remains: %v", err)
	}
	return reason
}

// fromSchema converts the API server's error for an invalid setting to a *fault.Error.
func fromSchema(err error) error {
	var status *apierrors.StatusError
	if errors.As(err, &status) && apierrors.IsInvalid(err) && status.ErrStatus.Details != nil {
		for _, cause := range status.ErrStatus.Details.Causes {
			if strings.HasPrefix(cause.Field, "spec.") {
				return invalid(cause.Field, cause.Message)
			}
		}
	}
	return err
}
