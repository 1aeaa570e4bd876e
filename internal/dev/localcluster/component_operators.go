package localcluster

import (
	"fmt"
	"net"
	"net/http"
	"slices"
	"strconv"
	"time"

	"muster.sh/muster/internal/dev/machineimage"
	"muster.sh/muster/internal/dev/sparkdist"
)

// OperatorsComponent is the component name of muster-operators. The same name is used for the muster-local subcommand
// that runs muster-operators, and for the component's Kubernetes user.
const OperatorsComponent = "muster-operators"

// simulatedDrivers is the operators' configuration for simulated nodes. It disables the polling of Spark drivers
// and notebooks, because the IP addresses of simulated pods may belong to other hosts.
const simulatedDrivers = `apiVersion: config.muster.sh/v1alpha1
kind: OperatorsConfiguration
spark: {progress: {interval: 0s}}
notebooks: {activityInterval: 0s}
`

// localNotebooks is the operators' configuration for real nodes. Muster's helper binary comes from the notebook image
// ("muster-local load-notebooks") and the light VM image ("muster-local load-vms"), which both contain it. Notebook
// home directories are ephemeral, so they need no volume provisioner.
const localNotebooks = `apiVersion: config.muster.sh/v1alpha1
kind: OperatorsConfiguration
notebooks:
  image: ` + sparkdist.NotebookImage + `
  profiles:
    small:
      description: JupyterLab, whose files are gone when it stops
      image: ` + sparkdist.NotebookImage + `
      home: {ephemeral: true}
      resources: {requests: {cpu: 100m, memory: 512Mi}}
lightVMs: {image: "` + machineimage.Local + `", machineImage: "` + machineimage.Local + `"}
`

// operators returns the muster-operators component. It runs one replica without leader election, so it does not wait
// for a lease.
func (b *blueprint) operators(spec *OperatorsSpec) (component, error) {
	health := net.JoinHostPort(b.net.bind, strconv.Itoa(b.ports[portOperatorsHealth]))
	c := component{
		name: OperatorsComponent, binary: spec.Binary, grace: 15 * time.Second,
		env:   []string{"GOGC="}, // use the production default; the binary tunes its own garbage collection
		ready: b.probe("http://"+health+"/readyz", &http.Transport{}),
	}
	if spec.Binary == "" {
		c.binary, c.args = b.binary, []string{OperatorsComponent}
	}
	overrides := []string{b.spec.prePullConfig(), b.spec.quarantineConfig()}
	if spec.Config == "" && b.spec.Nodes > 0 {
		overrides = append(overrides, localNotebooks)
	}
	if spec.Config == "" && b.spec.simulates() {
		overrides = append(overrides, simulatedDrivers)
	}
	if b.spec.Gateway {
		overrides = append(overrides, gatewayConfig)
	}
	if b.spec.Metrics != nil {
		metrics, err := b.metricsConfig()
		if err != nil {
			return component{}, err
		}
		overrides = append(overrides, metrics)
	}
	args, err := b.chartArgs(OperatorsComponent, OperatorsComponent, append(overrides, spec.Config)...)
	c.args = slices.Concat(c.args, args, []string{
		"--leader-elect=false",
		"--bind-address=" + b.net.bind,
		fmt.Sprintf("--secure-port=%d", b.ports[OperatorsComponent]),
		fmt.Sprintf("--health-port=%d", b.ports[portOperatorsHealth]),
		"--tls-cert-file=" + b.ca.CertFile("server"),
		"--tls-private-key-file=" + b.ca.KeyFile("server"),
	})
	return c, err
}
