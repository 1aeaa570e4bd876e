package workload

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/internal/job/jobview"
)

// ErrNoKinds is returned if the cluster lacks the CRDs that Muster's chart installs.
var ErrNoKinds = errors.New("the cluster has no CRD for this kind of job; install Muster's chart, or apply charts/muster/crds")

// ErrMissingKind returns the error for a kind whose CRD the cluster lacks.
func ErrMissingKind(k *jobview.Kind) error {
	if k.External {
		return fmt.Errorf("the cluster has no CRD for %s. Ask an administrator to install its operator", k.API)
	}
	return ErrNoKinds
}

// Find returns the workload that a [KIND/]NAME argument selects among the given kinds.
func Find(ctx context.Context, c *apiclient.Cluster, named string, among []*jobview.Kind) (*Job, error) {
	prefix, name, split := strings.Cut(named, "/")
	if !split {
		return findAmong(ctx, c, named, named, among)
	}
	switch k := jobview.Named(prefix); {
	case k == nil:
		return nil, fmt.Errorf("unknown kind %s; use one of %s%s", prefix, jobview.Names(among), explainHint(c.Namespace, named, among))
	case !slices.Contains(among, k):
		return nil, fmt.Errorf("%s is a %s, and this command is only for jobs; see \"muster --help\"", named, k.API)
	default:
		return findAmong(ctx, c, named, name, []*jobview.Kind{k})
	}
}

// FindJob returns the job that a [KIND/]NAME argument selects. If the name belongs to a notebook, service or VM instead
// of a job, the error names that kind.
func FindJob(ctx context.Context, c *apiclient.Cluster, named string) (*Job, error) {
	j, err := Find(ctx, c, named, jobview.Jobs)
	if !errors.As(err, &NoJobError{}) || strings.Contains(named, "/") {
		return j, err
	}
	for _, k := range []*jobview.Kind{jobview.Notebook, jobview.Microservice, jobview.LightVM} {
		if other, _ := Get(ctx, c, k, named); other != nil { // The hint is optional.
			return nil, NoJobError{fmt.Errorf("there is no job %s in namespace %s; %s is a %s, so see \"muster %s --help\"",
				named, c.Namespace, other.Name(), k.API, k.Name)}
		}
	}
	return nil, err
}

func findAmong(ctx context.Context, c *apiclient.Cluster, named, name string, kinds []*jobview.Kind) (*Job, error) {
	jobs, errs := make([]*Job, len(kinds)), make([]error, len(kinds))
	var group sync.WaitGroup
	for i, k := range kinds {
		group.Go(func() { jobs[i], errs[i] = Get(ctx, c, k, name) })
	}
	group.Wait()
	jobs = slices.DeleteFunc(jobs, func(j *Job) bool { return j == nil })
	if whole := slices.DeleteFunc(slices.Clone(jobs), func(j *Job) bool { return jobview.IsPartOfJob(j.Object) }); len(whole) > 0 {
		jobs = whole
	}
	found := preferred(jobs)
	switch len(found) {
	case 0:
	case 1:
		for _, other := range jobs {
			if other != found[0] {
				c.Note.Printf("using %s; for the %s of the same name, write %s", found[0].Name(), other.Kind.API, other.Name())
			}
		}
		return found[0], nil
	default:
		return nil, fmt.Errorf("both a %s and a %s are named %s: use %s or %s",
			found[0].Kind.API, found[1].Kind.API, name, found[0].Name(), found[1].Name())
	}
	for i, err := range errs {
		//nolint:gosec // errs has one element for each kind.
		switch k := kinds[i]; {
		case meta.IsNoMatchError(err) && len(kinds) == 1:
			return nil, ErrMissingKind(k)
		case meta.IsNoMatchError(err), apierrors.IsNotFound(err):
		case apierrors.IsForbidden(err) && len(kinds) > 1 && !slices.ContainsFunc(errs, apierrors.IsNotFound):
			return nil, &apierrors.StatusError{ErrStatus: metav1.Status{Reason: metav1.StatusReasonForbidden, Message: fmt.Sprintf(
				"you may not read workloads in namespace %s; check --namespace, or ask an administrator for access", c.Namespace)}}
		case !apierrors.IsForbidden(err) || len(kinds) == 1 || isCore(k):
			return nil, err
		}
	}
	for i, k := range kinds {
		unmanaged, exists := errors.AsType[unmanagedError](errs[i])
		if !exists {
			continue
		}
		switch owner := ownerOf(ctx, c, unmanaged.object); {
		case owner != nil && k == jobview.JobSet && len(kinds) == 1:
			c.Note.Printf("using %s, which controls %s", owner.Name(), named)
			return owner, nil
		case owner != nil:
			return nil, NoJobError{fmt.Errorf("%s/%s is part of %s; use %[3]s instead", k.Name, name, owner.Name())}
		case k == jobview.BatchJob || k == jobview.Schedule:
			return nil, NoJobError{fmt.Errorf("the %s %s is not a job of Muster, because its pods lack the annotation %s; "+
				"use kubectl for it, or create it with \"muster submit -f\"", k.API, name, v1alpha1.GangMembersAnnotation)}
		}
	}
	if k := kinds[0]; len(kinds) == 1 && k.Class == jobview.ServerClass {
		return nil, NoJobError{fmt.Errorf("there is no %s %s in namespace %s; run \"muster %[1]s list -n %[3]s\"", k.Name, name, c.Namespace)}
	}
	others := ""
	if len(kinds) == len(jobview.All) {
		others = ", and no service, VM or notebook of that name"
	}
	return nil, NoJobError{fmt.Errorf("there is no job %s in namespace %s%s; \"muster jobs -n %[2]s\" lists the jobs%[4]s",
		named, c.Namespace, others, explainHint(c.Namespace, named, kinds))}
}

// explainHint returns the advice for a name that may belong to a gang of a kind that Muster does not manage.
func explainHint(namespace, named string, among []*jobview.Kind) string {
	if len(among) != len(jobview.All) {
		return ""
	}
	return fmt.Sprintf("; for a Deployment or another owner of pods, run \"muster explain %s -n %s\"", named, namespace)
}

// isCore reports whether a kind is one of the three core kinds. A workload of a core kind is preferred when the user
// gives a name without a kind.
func isCore(k *jobview.Kind) bool {
	return k == jobview.Spark || k == jobview.TensorFlow || k == jobview.Submitted
}

// preferred chooses among workloads that have the same name, when the user gave no kind. Scripts rely on the order of
// preference: first the core kinds (see isCore), then batch Jobs, and then all other kinds.
func preferred(found []*Job) []*Job {
	for _, is := range []func(*jobview.Kind) bool{isCore, func(k *jobview.Kind) bool { return k == jobview.BatchJob }} {
		if some := slices.DeleteFunc(slices.Clone(found), func(j *Job) bool { return !is(j.Kind) }); len(some) > 0 {
			return some
		}
	}
	return found
}

// NoJobError is returned if no existing job has the given name.
type NoJobError struct{ error }

// Get returns the workload with the given kind and name.
func Get(ctx context.Context, c *apiclient.Cluster, k *jobview.Kind, name string) (*Job, error) {
	o := k.Object()
	if err := c.Get(ctx, client.ObjectKey{Namespace: c.Namespace, Name: name}, o); err != nil {
		return nil, err
	}
	if !k.IsChosen(o) {
		return nil, unmanagedError{apierrors.NewNotFound(k.Resource().GroupResource(), name), o}
	}
	j := FromObject(k, o)
	return &j, nil
}

// unmanagedError is the NotFound error for an object that exists, but is not a workload of Muster.
type unmanagedError struct {
	*apierrors.StatusError
	object metav1.Object
}

// ownerOf returns the job that controls an object, directly or through a JobSet. It returns nil if there is none.
func ownerOf(ctx context.Context, c *apiclient.Cluster, o metav1.Object) *Job {
	owner, k := jobview.ControllerOf(o)
	if k == nil || k.Class != jobview.JobClass || k.IsSchedule() {
		return nil
	}
	j, err := Get(ctx, c, k, owner.Name)
	if part, ok := errors.AsType[unmanagedError](err); ok && k == jobview.JobSet {
		return ownerOf(ctx, c, part.object)
	}
	return j
}

// IsOptional reports whether an error in listing a kind can be ignored, so that the list of jobs omits that kind. The
// cluster may lack the kind's CRD, or the user's RBAC role may be older than the kind.
func IsOptional(k *jobview.Kind, err error) bool {
	return meta.IsNoMatchError(err) || apierrors.IsForbidden(err) && !isCore(k)
}

// JobsIn lists the jobs in a namespace, or in all namespaces if namespace is empty.
func JobsIn(ctx context.Context, c *apiclient.Cluster, namespace string) ([]Job, error) {
	found, missing := make([][]Job, len(jobview.Jobs)), make([]bool, len(jobview.Jobs))
	errs := make([]error, len(jobview.Jobs))
	var group sync.WaitGroup
	for i, k := range jobview.Jobs {
		group.Go(func() {
			l := k.List()
			err := c.List(ctx, l, client.InNamespace(namespace), client.MatchingLabelsSelector{Selector: k.Selector()})
			if missing[i] = k.IsBuiltIn() || meta.IsNoMatchError(err); IsOptional(k, err) {
				return
			}
			for n := range l.Items {
				if k.IsChosen(&l.Items[n]) {
					found[i] = append(found[i], FromObject(k, &l.Items[n]))
				}
			}
			errs[i] = err
		})
	}
	group.Wait()
	if err := cmp.Or(errs...); err != nil { // The order of the kinds decides, so that the same problem always gives the same error.
		return nil, err
	}
	all := slices.Concat(found...)
	if len(all) == 0 && !slices.Contains(missing, false) {
		return nil, ErrNoKinds
	}
	return all, nil
}

// PodsOf lists the pods of a workload, sorted by role.
func PodsOf(ctx context.Context, c *apiclient.Cluster, j *Job) ([]corev1.Pod, error) {
	return j.ListPods(func(selector string) ([]corev1.Pod, error) {
		var pods corev1.PodList
		err := c.List(ctx, &pods, &client.ListOptions{Namespace: j.Object.GetNamespace(), Raw: &metav1.ListOptions{LabelSelector: selector}})
		return pods.Items, err
	})
}

// LatestRun returns the newest active run of a schedule. If no run is active, it returns the newest run, or nil if the
// schedule has no runs.
func LatestRun(ctx context.Context, c *apiclient.Cluster, schedule *Job) (*Job, error) {
	runs, err := RunsOf(ctx, c, schedule)
	if run := schedule.LatestRun(runs); run != nil {
		return &Job{*run}, nil
	}
	return nil, err
}

// RunsOf lists the existing runs of a schedule.
func RunsOf(ctx context.Context, c *apiclient.Cluster, schedule *Job) ([]unstructured.Unstructured, error) {
	list := schedule.Kind.Runs.List()
	if err := c.List(ctx, list, client.InNamespace(schedule.Object.GetNamespace())); err != nil {
		return nil, fmt.Errorf("list the runs of %s: %w", schedule.Name(), err)
	}
	return slices.DeleteFunc(list.Items, func(o unstructured.Unstructured) bool { return !schedule.Owns(&o) }), nil
}

// FindSchedule returns the schedule that a [KIND/]NAME argument selects.
func FindSchedule(ctx context.Context, c *apiclient.Cluster, named string) (*Job, error) {
	prefix, _, _ := strings.Cut(named, "/")
	if k := jobview.Named(prefix); prefix != named && k != nil && !k.IsSchedule() {
		return nil, fmt.Errorf("%s is a %s, not a schedule; to run a job again, use \"muster retry\"", named, k.API)
	}
	schedule, err := Find(ctx, c, named, jobview.Schedules)
	if errors.As(err, &NoJobError{}) {
		err = NoJobError{fmt.Errorf("there is no schedule %s in namespace %s; \"muster submit --schedule\" creates a schedule, "+
			"and \"muster retry\" runs a job again", named, c.Namespace)}
	}
	return schedule, err
}

// Open connects to the cluster, and returns the workload that a [KIND/]NAME argument selects, with the workload's pods.
// It also returns the connection with a NoJobError.
func Open(ctx context.Context, c *apiclient.Caller, named string) (*apiclient.Cluster, *Job, []corev1.Pod, error) {
	conn, err := c.Connect()
	if err != nil {
		return nil, nil, nil, err
	}
	j, err := Find(ctx, conn, named, jobview.All)
	if err != nil {
		return conn, nil, nil, err
	}
	pods, err := PodsOf(ctx, conn, j)
	return conn, j, pods, err
}
