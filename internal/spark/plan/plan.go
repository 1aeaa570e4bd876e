package plan

import (
	"errors"
	"fmt"
	"math"
	"strings"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/validation/field"
	"k8s.io/utils/ptr"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/input/timespan"
	"muster.sh/muster/internal/kube/lenient"
	"muster.sh/muster/internal/pod/gpuclaim"
	"muster.sh/muster/internal/spark/defaults"
	"muster.sh/muster/internal/spark/sparkconf"
	"muster.sh/muster/internal/spark/submission"
)

// Options are the administrator's settings.
type Options struct {
	// SchedulerName is the scheduler for applications that request a batch scheduler or name no scheduler. If it is
	// empty, applications that name no scheduler use the cluster's default scheduler.
	SchedulerName string
	// User is the user name that drivers use for Hadoop file systems.
	User string
	// RestrictSparkConf rejects sparkConf keys that set the identity or image of pods. The spec has fields for those
	// settings.
	RestrictSparkConf bool
	// Ingress configures the Ingresses of drivers.
	Ingress IngressOptions
	// QueueExists reports whether a queue exists whose name is the application's full YuniKorn queue path.
	QueueExists bool
	// Defaults are the settings below the application's own settings. SkipsSparkConfigMap is true if they lack the settings
	// in the application's sparkConfigMap.
	Defaults            defaults.Set
	SkipsSparkConfigMap bool
}

// Plan holds the objects that one submission creates.
type Plan struct {
	// WebUI exposes the driver's web UI, and Ports expose its other ports.
	WebUI Exposure
	Ports []Exposure
	// Objects are the objects that spark-submit would create, and other objects that the driver needs. The
	// SparkApplication owns the driver pod, which owns the other objects.
	submission.Objects
	// Notes are warnings about fields that have no effect.
	Notes []string
	// Restricted are warnings about settings that RestrictSparkConf would reject.
	Restricted []string
	// Doomed is the note about a setting with which the pods start, but Spark does not. It is usually empty.
	Doomed string
}

// Make plans one submission of an application. The application isn't changed.
func Make(app *v1beta2.SparkApplication, s Submission, options Options) (Plan, error) {
	if why := lenient.Problem(app); why != "" {
		return Plan{}, errors.New(why)
	}
	app, err := WithGPUShares(app)
	if err != nil {
		return Plan{}, err
	}
	return newPlanner(app, s, options).make()
}

// WithGPUShares returns an application in whose pod templates GPU shares are resource claims. The argument isn't changed.
func WithGPUShares(app *v1beta2.SparkApplication) (*v1beta2.SparkApplication, error) {
	converted := *app
	for _, role := range []*v1beta2.SparkPodSpec{&converted.Spec.Driver.SparkPodSpec, &converted.Spec.Executor.SparkPodSpec} {
		if role.Template != nil && gpuclaim.IsUnconverted(&role.Template.Spec) {
			role.Template = role.Template.DeepCopy()
			if err := gpuclaim.ConvertPod(&role.Template.Spec); err != nil {
				return app, err
			}
		}
	}
	return &converted, nil
}

func (p *planner) make() (Plan, error) {
	p.errs = append(p.errs, validate(p.app)...)
	p.identities()
	p.ignored(p.original)
	p.schedule()
	p.monitor()
	p.applicationSettings()
	driver, executor := p.driver(), p.executor()
	p.roleSettings(driver)
	p.roleSettings(executor)
	p.queue()
	p.flavors()
	p.driverSettings()
	p.executorSettings()
	p.noteOverridden()
	p.noteSmallSizes()
	p.noteSmallLimit()
	p.webUIAddress()
	if err := Refuse(p.errs...); err != nil {
		return Plan{}, err
	}
	return p.build(driver, executor)
}

// Expose plans only the Services and Ingresses for an existing driver.
func Expose(app *v1beta2.SparkApplication, driver *corev1.Pod, options Options) (Plan, error) {
	p := newPlanner(app, NewSubmission(app), options)
	p.webUIAddress()
	p.plan.WebUI, p.plan.Ports = p.webUI(driver), p.driverPorts()
	return p.plan, Refuse(p.errs...)
}

func newPlanner(app *v1beta2.SparkApplication, s Submission, options Options) *planner {
	p := &planner{
		original: &app.Spec, app: app.DeepCopy(), submission: s, options: options,
		settings: settings{props: sparkconf.Properties{}, origin: map[string]*field.Path{}},
		secrets:  map[string][]v1beta2.NamePath{}, defaulted: defaults.Set{},
	}
	p.applyDefaults()
	p.applyRaisedMemory()
	v1beta2.SetSparkApplicationDefaults(p.app)
	return p
}

// planner holds the state of a plan while it is built.
type planner struct {
	// original is the spec as the user wrote it. app is a copy with defaults and derived values.
	original   *v1beta2.SparkApplicationSpec
	app        *v1beta2.SparkApplication
	submission Submission
	options    Options
	settings   settings
	// defaulted holds the defaults that were added to the sparkConf of app.
	defaulted defaults.Set
	// metrics is the ConfigMap with the application's metrics configuration, or nil.
	metrics *corev1.ConfigMap
	// secrets lists, for the driver and for the executors, the Secrets that are mounted through the pod template
	// instead of Spark properties.
	secrets map[string][]v1beta2.NamePath
	// webUIAt is the external address of the driver's web UI, or nil.
	webUIAt *address
	plan    Plan
	errs    field.ErrorList
}

func (p *planner) build(driver, executor role) (Plan, error) {
	application := submission.Application{
		SparkVersion: p.app.Spec.SparkVersion, Properties: p.settings.props,
		MainClass: text(p.app.Spec.MainClass), Resource: text(p.app.Spec.MainApplicationFile), Args: p.app.Spec.Arguments,
		ProxyUser: text(p.app.Spec.ProxyUser), User: p.options.User,
		DriverTemplate: p.template(driver),
	}
	var err error
	if application.ExecutorTemplate, err = p.executorTemplate(executor); err != nil {
		return Plan{}, err
	}
	if err := Refuse(p.errs...); err != nil {
		return Plan{}, err
	}
	objects, err := submission.Build(application, p.submission.Identity)
	if err != nil {
		return Plan{}, p.settings.fieldError(err)
	}
	p.finish(objects.Driver, driver)
	p.publish(objects)
	p.plan.WebUI, p.plan.Ports = p.webUI(objects.Driver), p.driverPorts()
	if p.metrics != nil {
		objects.Owned = append([]submission.Object{p.metrics}, objects.Owned...)
	}
	if err := Refuse(p.errs...); err != nil {
		return Plan{}, err
	}
	p.plan.Objects = objects
	return p.plan, nil
}

// settings holds Spark properties, and the field that each property comes from.
type settings struct {
	props  sparkconf.Properties
	origin map[string]*field.Path
}

func (s *settings) set(path *field.Path, key, value string) {
	s.props[key], s.origin[key] = value, path
}

// setAll sets one property for each entry of a map.
func (s *settings) setAll(path *field.Path, prefix string, values map[string]string) {
	for key, value := range values {
		s.set(path.Key(key), prefix+key, value)
	}
}

// setField sets a property from a field, unless the field is empty.
func setField[T any](s *settings, path *field.Path, key string, value *T) {
	if value == nil {
		return
	}
	if written := fmt.Sprint(*value); written != "" {
		s.set(path, key, written)
	}
}

// fieldError converts an error about a Spark property into an error about the field that set the property.
func (s *settings) fieldError(err error) error {
	var refusal *sparkconf.KeyError
	if !errors.As(err, &refusal) {
		return err
	}
	path, known := s.origin[refusal.Key]
	switch {
	case known:
	case strings.HasPrefix(refusal.Key, "spark."):
		path = specPath.Child("sparkConf").Key(refusal.Key)
	default:
		path = specPath.Child(refusal.Key)
	}
	return Refuse(field.Invalid(path, refusal.Value, refusal.Why+"; "+refusal.Fix))
}

var specPath = field.NewPath("spec")

// text returns the value of an optional field, or "".
func text(value *string) string {
	if value == nil {
		return ""
	}
	return *value
}

// finish makes the application own the driver pod, and applies the container settings that must override Spark's
// values.
func (p *planner) finish(driver *corev1.Pod, r role) {
	driver.OwnerReferences = append(driver.OwnerReferences, ownerReference(p.app))
	if limit, err := timespan.Parse(p.app.Annotations[v1alpha1.TimeLimitAnnotation]); err == nil { // validate rejects an invalid value.
		driver.Spec.ActiveDeadlineSeconds = new(min(timespan.Seconds(limit), ptr.Deref(driver.Spec.ActiveDeadlineSeconds, math.MaxInt64)))
	}
	container := sparkContainer(&driver.Spec)
	container.Env = append(container.Env, r.pod.Env...)
	container.Env = append(container.Env, p.configDirEnv()...)
	keepArguments(container)
	p.provideHome(&driver.Spec)
	if container.TerminationMessagePolicy == "" { // Include the end of the log in the status of a failed pod.
		container.TerminationMessagePolicy = corev1.TerminationMessageFallbackToLogsOnError
	}
	if limit, found := p.memoryLimit(r); found {
		request := container.Resources.Requests[corev1.ResourceMemory]
		if limit.Cmp(request) < 0 {
			p.errs = append(p.errs, field.Invalid(r.path.Child("memoryLimit"), text(r.pod.MemoryLimit),
				fmt.Sprintf("is less than the request, %s; raise it, or lower memory or memoryOverhead", request.String())))
		}
		container.Resources.Limits[corev1.ResourceMemory] = limit
	}
}

// keyNotReady is a property of newer Spark releases. If the property is false, the method publish does nothing, with
// any Spark release.
const keyNotReady = "spark.kubernetes.driver.service.publishNotReadyAddresses"

// publish sets publishNotReadyAddresses on the driver's Service if the driver has a readiness or startup probe. Up to
// Spark 4.0, executors reach the driver through that Service. Without the setting, a driver that becomes ready only
// after its executors connect would wait forever.
func (p *planner) publish(objects submission.Objects) {
	container := sparkContainer(&objects.Driver.Spec)
	if container.ReadinessProbe == nil && container.StartupProbe == nil || strings.EqualFold(p.settings.props[keyNotReady], "false") {
		return
	}
	for _, object := range objects.Owned {
		if service, ok := object.(*corev1.Service); ok {
			service.Spec.PublishNotReadyAddresses = true
		}
	}
}

// sparkContainer returns the container that runs Spark. Spark's client puts that container last in the pod.
func sparkContainer(spec *corev1.PodSpec) *corev1.Container {
	return &spec.Containers[len(spec.Containers)-1]
}
