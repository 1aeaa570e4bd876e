package source

import (
	"fmt"
	"reflect"
	"slices"
	"time"

	v1 "k8s.io/api/core/v1"
	nodev1 "k8s.io/api/node/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"muster.sh/muster/internal/spark/sparkconf"
	"muster.sh/muster/scheduler/core"
	"muster.sh/muster/scheduler/gang"
)

// app is a Spark application in cluster mode whose driver has not ended.
type app struct {
	id      gang.ID
	name    string // the value of spark-app-selector
	driver  gang.Object
	created time.Time
	// queue is the queue that the driver names.
	queue string
	// declared is the gang's specification, without the requests and constraints of the executors. executor is the
	// sample pod from which those are computed. Both fields are nil until the Spark settings have been read.
	declared *gang.Gang
	executor *v1.Pod
	// posted is the gang specification that was sent in the last event.
	posted gang.Gang

	// controller is the UID of the driver's SparkApplication, and restarts is true if another driver will follow.
	controller types.UID
	restarts   bool
	// replaces and successor link two such gangs. remaining holds the executors that outlive the driver.
	replaces, successor gang.ID
	remaining           map[types.UID]bool
	// standIn is a deleted driver that had no node. It stays in its gang, so that no other gang takes its turn.
	standIn gang.PodID
}

// readConf is a request to read a Spark application's settings from the ConfigMaps that the driver mounts, as soon as
// those ConfigMaps exist. The Source calls confRead with the result, or confMissing after a timeout.
type readConf struct {
	driver     *v1.Pod
	properties sparkconf.Source
	// template is nil if the application has no executor pod template.
	template *sparkconf.Source
	// timeout is how long the ConfigMaps may be missing before confMissing is called.
	timeout time.Duration
}

// stopReading cancels a readConf.
type stopReading struct{ driver types.UID }

func (readConf) isTask()    {}
func (stopReading) isTask() {}

// joinDriver creates the gang of a driver. An application has only one driver. A second pod with the same label gets a
// separate gang that is refused, so that copying a label cannot hijack an application.
func (c *collector) joinDriver(p *pod, of membership) {
	a := &app{
		id:     gang.NewID(kindSpark, p.obj.Namespace, of.name),
		name:   of.name,
		driver: owner(p.obj), created: p.obj.CreationTimestamp.Time, queue: queueNamed(p.obj),
	}
	if first := c.apps[a.id]; first != nil {
		a.id = gang.NewID(kindSpark, p.obj.Namespace, of.name+"/"+p.obj.Name)
		c.refuse(a, fmt.Sprintf("the label %s=%s is already used by driver pod %s; submit the application again",
			sparkconf.LabelAppID, of.name, first.driver.Name))
		p.gang, p.role, c.apps[a.id] = a.id, RoleDriver, a
		return
	}
	p.gang, p.role, c.apps[a.id] = a.id, RoleDriver, a
	if by := controller(p.obj); by != nil {
		a.controller = by.UID
	}
	c.findPredecessor(a)
	properties, ok := sparkconf.PropertiesSource(p.obj)
	if !ok {
		c.refuse(a, "the driver pod has no volume spark-conf-volume-driver with a ConfigMap's spark.properties, which define the "+
			"number and size of its executors; submit it with spark-submit in cluster mode, "+
			"with all of Spark's own feature steps")
		return
	}
	read := readConf{driver: p.obj, properties: properties, timeout: c.configMapTimeout}
	if template, ok := sparkconf.TemplateSource(p.obj); ok {
		read.template = &template
	}
	if p.obj.Spec.NodeName != "" {
		// A driver is bound only after its settings have been read, so the ConfigMaps must already exist.
		read.timeout = 0
	}
	if c.starting || p.isBound() && !c.synced { // Otherwise later gangs would take the application's capacity or its turn.
		c.awaited[p.obj.UID] = true
	}
	c.request(read)
}

// conf is the result of a readConf.
type conf struct {
	properties string
	// template is the text of the executor pod template, if there is one.
	template string
	// limits are the LimitRanges of the namespace.
	limits []*v1.LimitRange
	// runtimeClass returns the RuntimeClass with the given name, or nil.
	runtimeClass func(name string) *nodev1.RuntimeClass
}

// confRead handles the result of a readConf and declares the gang. The settings are read only once, so later changes to
// the ConfigMap have no effect.
func (c *collector) confRead(driver types.UID, in conf) {
	p := c.pods[driver]
	if p == nil {
		return // the driver has ended in the meantime
	}
	defer c.awaitedDone(driver)
	a := c.apps[p.gang]
	roles, executor, err := c.roles(p.obj, in)
	if err != nil {
		c.refuse(a, err.Error())
		return
	}
	g := gang.Gang{ID: a.id, Owner: a.driver, Queue: queueNamed(p.obj), Created: a.created, Roles: roles}
	if err := readAnnotations(p.obj.Annotations, &g); err != nil {
		c.refuse(a, err.Error())
		return
	}
	readPod(p.obj, &g)
	a.declared, a.executor, a.queue = &g, executor, g.Queue
	c.emitPod(p)
	c.declareApp(a)
}

// declareApp emits an event for the gang of a Spark application if the gang has changed.
func (c *collector) declareApp(a *app) {
	old := c.restarting[a.replaces]
	if a.declared == nil || old != nil && len(old.remaining) > 0 {
		return
	}
	g := *a.declared
	g.Roles, g.Gates = slices.Clone(g.Roles), c.gatesOf(a.id)
	for i := range g.Roles {
		if g.Roles[i].Expected {
			g.Roles[i].Shape = c.expectedShape(a.executor, c.queueOfGang(a.id))
		}
	}
	if !reflect.DeepEqual(a.posted, g) {
		e := core.GangSet{Gang: g}
		if a.posted = g; old != nil {
			e.Replaces = old.id
			delete(c.restarting, old.id)
		}
		if c.emit(e); old != nil {
			c.endStandIn(old)
		}
	}
}

// roles returns an application's roles: its driver, and its executors unless they use another scheduler. It also
// returns a sample executor pod.
func (c *collector) roles(driver *v1.Pod, in conf) ([]gang.Role, *v1.Pod, error) {
	props, err := sparkconf.ReadProperties(in.properties)
	if err != nil {
		return nil, nil, err
	}
	inputs := sparkconf.Inputs{
		Driver: driver, RuntimeClass: in.runtimeClass, LimitRanges: in.limits, MinExecutorsFloor: c.minExecutorsFloor,
	}
	if in.template != "" {
		if inputs.Template, err = sparkconf.ReadTemplate(in.template); err != nil {
			return nil, nil, err
		}
	}
	app, err := sparkconf.Parse(props, inputs)
	if err != nil {
		return nil, nil, err
	}
	addPullSettings(&app.ExecutorPod, props)
	roles := []gang.Role{{Name: RoleDriver, Min: 1, Max: 1}}
	if slices.Contains(c.schedulerNames, app.SchedulerName) {
		roles = append(roles, gang.Role{
			Name: RoleExecutor, Min: app.Executors.Min, Max: app.Executors.Max, Expected: true, ScalesDown: app.Executors.Dynamic,
		})
	}
	meta := metav1.ObjectMeta{Namespace: driver.Namespace, Labels: sparkconf.ExecutorLabels(props, inputs.Template)}
	return roles, &v1.Pod{ObjectMeta: meta, Spec: app.ExecutorPod}, nil
}

// confMissing handles a readConf that has timed out. The settings may still arrive later.
func (c *collector) confMissing(driver types.UID, cause error) {
	p := c.pods[driver]
	if p == nil {
		return
	}
	defer c.awaitedDone(driver)
	c.refuse(c.apps[p.gang], fmt.Sprintf("the settings of the application, which the driver pod's volume names, can't be read: %v; "+
		"if spark-submit was stopped before it had made them, delete this pod and submit again", cause))
}

func (c *collector) awaitedDone(driver types.UID) {
	delete(c.awaited, driver)
	c.syncIfReady()
}

func (c *collector) refuse(a *app, detail string) {
	c.emit(core.GangRefused{
		ID: a.id, Owner: a.driver, Created: a.created,
		Verdict: gang.Verdict{Code: gang.Refused, Detail: detail},
	})
}

// endApp handles the end of the driver. No further executors are expected.
func (c *collector) endApp(a *app) {
	delete(c.apps, a.id)
	c.request(stopReading{types.UID(a.driver.UID)})
	if a.restarts {
		c.awaitSuccessor(a)
		return
	}
	c.emit(core.GangGone{ID: a.id})
}
