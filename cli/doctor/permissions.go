package doctor

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	"golang.org/x/sync/errgroup"
	authorizationv1 "k8s.io/api/authorization/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	config "muster.sh/muster/api/config/v1alpha1"
	chart "muster.sh/muster/charts/muster"
)

// permissions checks with SubjectAccessReviews that Muster's components have all the permissions that they need.
func (e *examination) permissions(ctx context.Context) ([]Finding, error) {
	schedulers, err := e.schedulers()
	if err != nil {
		return nil, err
	}
	operators, err := e.operators()
	if err != nil {
		return nil, err
	}
	apis, err := e.apis()
	if err != nil {
		return nil, err
	}
	var found []Finding
	for i := range schedulers {
		c, err := config.ParseScheduler([]byte(schedulers[i].settings))
		if err != nil {
			c = config.NewSchedulerConfiguration()
		}
		more, err := e.checkPermissions(ctx, &schedulers[i], append(attributes(metav1.NamespaceAll, chart.SchedulerRules(c)),
			attributes(schedulers[i].Namespace, chart.Rules("scheduler-namespace"))...))
		if found = append(found, more...); err != nil {
			return found, err
		}
	}
	for i := range apis {
		more, err := e.checkPermissions(ctx, &apis[i], attributes(metav1.NamespaceAll, chart.Rules("api-cluster")))
		if found = append(found, more...); err != nil {
			return found, err
		}
	}
	for i := range operators {
		more, err := e.checkPermissions(ctx, &operators[i], operators[i].operatorsPermissions())
		if found = append(found, more...); err != nil {
			return found, err
		}
	}
	return found, nil
}

// maxParallelReviews limits the number of concurrent SubjectAccessReviews.
const maxParallelReviews = 16

// operatorsPermissions returns the permissions that the operators need with their configuration.
func (p *component) operatorsPermissions() []authorizationv1.ResourceAttributes {
	c, err := config.ParseOperators([]byte(p.settings))
	if err != nil {
		c = config.NewOperatorsConfiguration()
	}
	c.Controllers = p.controllers()
	jobs, global := chart.OperatorsRules(c)
	all := append(attributes(metav1.NamespaceAll, global), attributes(p.Namespace, chart.Rules("operators-namespace"))...)
	if len(c.Namespaces) == 0 {
		return append(all, attributes(metav1.NamespaceAll, jobs)...)
	}
	for _, namespace := range c.Namespaces {
		all = append(all, attributes(namespace, jobs)...)
	}
	return all
}

// denied returns the actions that a service account may not perform, sorted.
func (e *examination) denied(
	ctx context.Context, namespace, account string, required []authorizationv1.ResourceAttributes,
) ([]string, error) {
	var lock sync.Mutex
	var denied []string
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(maxParallelReviews)
	for _, permission := range required {
		group.Go(func() error {
			review, err := e.Kube.AuthorizationV1().SubjectAccessReviews().Create(ctx,
				&authorizationv1.SubjectAccessReview{Spec: authorizationv1.SubjectAccessReviewSpec{
					User:               "system:serviceaccount:" + namespace + ":" + account,
					Groups:             []string{"system:serviceaccounts", "system:serviceaccounts:" + namespace, "system:authenticated"},
					ResourceAttributes: &permission,
				}}, metav1.CreateOptions{})
			if err == nil && !review.Status.Allowed {
				lock.Lock()
				denied = append(denied, permissionText(&permission))
				lock.Unlock()
			}
			return err
		})
	}
	err := group.Wait()
	slices.Sort(denied)
	return denied, err
}

// checkPermissions reports the permissions that a component lacks.
func (e *examination) checkPermissions(
	ctx context.Context, p *component, required []authorizationv1.ResourceAttributes,
) ([]Finding, error) {
	account := cmp.Or(p.Spec.Template.Spec.ServiceAccountName, "default")
	denied, err := e.denied(ctx, p.Namespace, account, required)
	if err != nil || len(denied) == 0 {
		return nil, err
	}
	missing := len(denied)
	denied = slices.Compact(denied) // A permission can be missing in several namespaces.
	problem := fmt.Sprintf("%s lacks %d of its %d required permissions: it may not %s.", p.name(), missing, len(required), list(denied))
	ofAllUsers := attributes("", chart.Rules("visibility"))
	own := slices.DeleteFunc(slices.Clone(required), func(a authorizationv1.ResourceAttributes) bool { return slices.Contains(ofAllUsers, a) })
	if missing >= len(own) {
		problem = fmt.Sprintf("%s has none of its required permissions as service account %s.", p.name(), account)
	}
	return []Finding{{Level: Fault, Problem: problem, Fix: "Upgrade the release to this version's chart, which includes the RBAC roles."}}, nil
}

// attributes expands RBAC rules into one set of attributes for each permission.
func attributes(namespace string, rules []rbacv1.PolicyRule) []authorizationv1.ResourceAttributes {
	var all []authorizationv1.ResourceAttributes
	for _, rule := range rules {
		names := rule.ResourceNames
		if len(names) == 0 {
			names = []string{""}
		}
		for _, group := range rule.APIGroups {
			for _, resource := range rule.Resources {
				resource, sub, _ := strings.Cut(resource, "/")
				for _, verb := range rule.Verbs {
					for _, name := range names {
						all = append(all, authorizationv1.ResourceAttributes{
							Namespace: namespace, Verb: verb, Group: group, Resource: resource, Subresource: sub, Name: name,
						})
					}
				}
			}
		}
	}
	return all
}

func permissionText(a *authorizationv1.ResourceAttributes) string {
	text := a.Verb + " " + a.Resource
	if a.Subresource != "" {
		text += "/" + a.Subresource
	}
	if a.Group != "" {
		text += "." + a.Group
	}
	return text
}
