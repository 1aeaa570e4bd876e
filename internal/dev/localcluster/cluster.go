package localcluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"golang.org/x/sync/errgroup"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/cache"
	watchtools "k8s.io/client-go/tools/watch"

	"muster.sh/muster/internal/dev/localcluster/guest"
	"muster.sh/muster/internal/dev/localcluster/network"
	"muster.sh/muster/internal/dev/localcluster/node"
	"muster.sh/muster/internal/dev/localcluster/toolchain"
)

// Cluster is a running cluster, owned by this process.
type Cluster struct {
	spec   Spec
	paths  layout
	lock   *os.File
	claims portClaims
	plan   *blueprint
	start  starter // starts components on the host or in the cluster's network namespace
	units  []*unit // in start order
	// controlPlane lists the units that run etcd, the API server and the controller manager.
	controlPlane []string
	tools        toolchain.Paths // binaries that are not built into muster-local
	nvml, cni    string          // the paths of muster-nvml and muster-cni, if nodes have GPUs
	hub          *network.Hub    // nil without real nodes
	prebuilt     *node.Prebuilt  // nil if nodes run the built-in kubelet and containerd
	nodes        []*realNode
	guests       []*guest.Guest
	client       kubernetes.Interface
	config       *rest.Config
	steps        *steps

	stateMu sync.Mutex
	state   State

	closeOnce sync.Once
	closeErr  error
}

// Up starts a cluster and returns when all components are ready. The components are child processes of the caller. If
// Up returns an error, no process is left running.
func Up(ctx context.Context, spec Spec) (*Cluster, error) {
	spec.setDefaults()
	if err := spec.validate(); err != nil {
		return nil, fmt.Errorf("local cluster: %w", err)
	}
	c, err := open(spec)
	if err != nil {
		return nil, fmt.Errorf("local cluster: %w", err)
	}
	if err := c.up(ctx); err != nil {
		c.steps.redirect(c.spec.Progress)
		return nil, errors.Join(fmt.Errorf("local cluster: %w", err), c.Close())
	}
	return c, nil
}

// open creates and locks the cluster's directory.
func open(spec Spec) (*Cluster, error) {
	if spec.Dir == "" {
		dir, err := os.MkdirTemp("", "muster-local-")
		if err != nil {
			return nil, fmt.Errorf("create cluster directory: %w", err)
		}
		spec.Dir = dir
	}
	dir, err := filepath.Abs(spec.Dir)
	if err != nil {
		return nil, fmt.Errorf("cluster directory: %w", err)
	}
	spec.Dir = dir
	paths := layout{dir: dir}
	if err := paths.create(); err != nil {
		return nil, err
	}
	lock, err := takeLock(paths.lock())
	if err != nil {
		return nil, err
	}
	state, err := readState(paths)
	if err != nil {
		return nil, errors.Join(err, lock.Close())
	}
	if err := spec.validateChange(state); err != nil {
		return nil, errors.Join(err, lock.Close())
	}
	state.Spec, state.Notes = spec, nil
	if state.Owner, err = ownerOf(os.Getpid()); err != nil {
		return nil, errors.Join(err, lock.Close())
	}
	c := &Cluster{spec: spec, paths: paths, lock: lock, claims: portClaims{}, state: state, steps: newSteps(spec.Progress)}
	if err := c.saveState(); err != nil { // lets Shutdown find the owner
		return nil, errors.Join(err, lock.Close())
	}
	return c, nil
}

func (c *Cluster) up(ctx context.Context) error {
	objects, err := c.spec.objects() // fail on unreadable manifests before anything starts
	if err != nil {
		return err
	}
	binary, err := c.findBinary(ctx)
	if err != nil {
		return err
	}
	if err := c.findDevicePrograms(ctx, binary); err != nil {
		return err
	}
	if err := c.buildControlPlane(ctx); err != nil {
		return err
	}
	c.start = hostStarter()
	where := addresses{bind: loopback}
	if c.spec.Nodes > 0 {
		if where, err = c.buildNetwork(ctx); err != nil {
			return err
		}
		c.start = c.hub.Start
	}
	c.plan = &blueprint{spec: c.spec, tools: c.tools, paths: c.paths, net: where, ports: c.state.Ports, claims: c.claims, binary: binary}
	if err := c.plan.prepare(); err != nil {
		return err
	}
	base, rest, err := c.plan.components()
	if err != nil {
		return err
	}
	for _, part := range base {
		c.controlPlane = append(c.controlPlane, part.name)
		if err := c.steps.run(ctx, part.name, c.add(part).up); err != nil {
			return err
		}
	}
	if err := c.connect(ctx); err != nil {
		return err
	}
	if err := errors.Join(c.unregisterVisibility(ctx), c.prepareImageRegistry(ctx), c.preparePlatform(ctx)); err != nil {
		return err
	}
	if err := c.removeSurplusNodes(ctx); err != nil {
		return err
	}
	if len(objects) > 0 {
		apply := func(ctx context.Context) error { return c.Apply(ctx, objects...) }
		if err := c.steps.run(ctx, "manifests", apply); err != nil {
			return err
		}
	}
	if err := c.startMetrics(ctx); err != nil {
		return err
	}
	if err := c.startRest(ctx, rest); err != nil {
		return err
	}
	if scheduler := c.spec.visible(); scheduler != nil {
		show := func(ctx context.Context) error { return c.registerVisibility(ctx, scheduler) }
		if err := c.steps.run(ctx, "visibility API", show); err != nil {
			return err
		}
	}
	for _, start := range []func(context.Context) error{
		c.exposeAPI, c.startVMAlert, c.publishMetricsConfig, c.collectLogs, c.addRegistries, c.allowLoadedImages,
		c.startImageRegistry, c.startMirror, c.startColocationOnNodes, c.startGateway, c.awaitScrapes, c.installPlatform,
	} {
		if err := start(ctx); err != nil {
			return err
		}
	}
	c.steps.redirect(c.spec.Progress) // stop redrawing progress lines
	return c.saveState()
}

// startRest concurrently starts the components and nodes that depend only on the API server.
func (c *Cluster) startRest(ctx context.Context, parts []component) error {
	group, ctx := errgroup.WithContext(ctx)
	for _, part := range parts {
		start := c.add(part).up
		group.Go(func() error { return c.steps.run(ctx, part.name, start) })
	}
	if c.spec.SimNodes > 0 {
		group.Go(func() error {
			name := fmt.Sprintf("%d simulated nodes", c.spec.SimNodes)
			return c.steps.run(ctx, name, c.fillSimNodes)
		})
	}
	if c.spec.Nodes > 0 {
		group.Go(func() error { return c.startNodes(ctx) })
	}
	return group.Wait()
}

func (c *Cluster) add(part component) *unit {
	u := &unit{component: part, logFile: c.paths.log(part.name), start: c.start, logf: c.steps.logf, changed: c.noteChange}
	c.units = append(c.units, u)
	return u
}

// noteChange updates the state file after a component has restarted.
func (c *Cluster) noteChange() {
	if err := c.saveState(); err != nil {
		c.steps.logf("%v", err)
	}
}

func (c *Cluster) connect(ctx context.Context) error {
	config, err := loadKubeconfig(c.Kubeconfig())
	if err != nil {
		return err
	}
	c.config = config
	c.client, err = kubernetes.NewForConfig(config)
	if err != nil {
		return fmt.Errorf("create client: %w", err)
	}
	return c.awaitServiceAccount(ctx)
}

// awaitServiceAccount waits for the default service account of the default namespace. The API server rejects pods until
// that account exists.
func (c *Cluster) awaitServiceAccount(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, readyTimeout)
	defer cancel()
	accounts := cache.NewListWatchFromClient(c.client.CoreV1().RESTClient(), "serviceaccounts",
		metav1.NamespaceDefault, fields.OneTermEqualSelector("metadata.name", "default"))
	_, err := watchtools.UntilWithSync(ctx, accounts, &corev1.ServiceAccount{}, nil,
		func(watch.Event) (bool, error) { return true, nil })
	if err != nil {
		return fmt.Errorf("wait for the default service account: %w", err)
	}
	return nil
}

// Kubeconfig returns the path of the admin kubeconfig.
func (c *Cluster) Kubeconfig() string { return c.paths.kubeconfig("admin") }

// APIURL returns the URL of the HTTP API, or "" if muster-api is not running.
func (c *Cluster) APIURL() string { return c.plan.apiURL() }

// RESTConfig returns a copy of the admin client configuration, which has no client-side rate limit.
func (c *Cluster) RESTConfig() *rest.Config { return rest.CopyConfig(c.config) }

// Client returns an admin client that is shared by all callers.
func (c *Cluster) Client() kubernetes.Interface { return c.client }

// SetProgress redirects further progress messages to out, one line per message.
func (c *Cluster) SetProgress(out io.Writer) { c.steps.redirect(out) }

// Dir returns the cluster's state directory.
func (c *Cluster) Dir() string { return c.paths.dir }

// AuditLogPath returns the path of the API server's audit log, which has one JSON line for every acknowledged write.
// The log is written only if Spec.AuditLog is set.
func (c *Cluster) AuditLogPath() string { return c.paths.auditLog() }

// LogPath returns the path of a component's log file.
func (c *Cluster) LogPath(name string) string { return c.paths.log(name) }

// Close stops the cluster. If Spec.Keep is set, it stops the components gracefully in order, etcd last, and keeps the
// state. Otherwise it kills them and removes the state. Close is idempotent.
func (c *Cluster) Close() error {
	c.closeOnce.Do(func() { c.closeErr = c.close() })
	return c.closeErr
}

func (c *Cluster) close() error {
	errs := []error{c.stopNodes(), c.stopGuests()}
	for _, u := range slices.Backward(c.units) {
		if !c.spec.Keep {
			u.kill()
			continue
		}
		_ = c.steps.run(context.Background(), "stop "+u.name, func(context.Context) error {
			u.down()
			return nil
		})
	}
	if c.hub != nil {
		errs = append(errs, c.hub.Close())
	}
	if c.spec.Keep {
		c.state.Owner = Owner{} // this process may keep running
		errs = append(errs, c.saveState())
	} else {
		errs = append(errs, c.paths.remove())
	}
	return errors.Join(append(errs, c.claims.release(), c.lock.Close())...)
}
