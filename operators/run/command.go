package run

import (
	"context"
	"fmt"
	"os/signal"
	"syscall"

	"github.com/go-logr/logr"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
	"k8s.io/client-go/kubernetes"
	"k8s.io/klog/v2"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/metrics"

	config "muster.sh/muster/api/config/v1alpha1"
	"muster.sh/muster/internal/input/configflags"
	"muster.sh/muster/internal/version"
	"muster.sh/muster/operators/apply"
	"muster.sh/muster/operators/components"
)

// flags holds the command-line flags, which override the configuration file. A flag that also exists in
// muster-scheduler has the same meaning there.
type flags struct {
	shared        configflags.Flags
	controllers   []string
	ownNamespaces []string
	healthPort    int32
	logging       configflags.Logging
}

// NewCommand returns the muster-operators command.
func NewCommand() *cobra.Command {
	f := &flags{logging: configflags.Logging{Format: "text"}}
	cmd := &cobra.Command{
		Use:   "muster-operators",
		Short: "Run SparkApplications, TFJobs, Notebooks, Microservices and LightVMs as pods on Kubernetes",
		Long: `muster-operators creates the pods and Services of the jobs that users declare,
restarts them when they fail, and cleans up after them. Controllers:

  spark        SparkApplication and ScheduledSparkApplication of sparkoperator.k8s.io/v1beta2,
               SparkConnect of sparkoperator.k8s.io/v1alpha1
  tensorflow   TFJob of kubeflow.org/v1
  lifecycle    dependencies, time limits and completion notifications for jobs of all kinds,
               as requested by their annotations
  notebook     Notebook of muster.sh/v1alpha1
  microservice Microservice of muster.sh/v1alpha1
  lightvm      LightVM of muster.sh/v1alpha1
  alerts       AlertRule of muster.sh/v1alpha1, and the series that relate pods to workloads
  prepull      ImagePull of muster.sh/v1alpha1, if prePull.enabled is set
  quarantine   taints nodes on which jobs fail, if quarantine.enabled is set

It is configured by a file (apiVersion config.muster.sh/v1alpha1, kind
OperatorsConfiguration); flags override the file.`,
		Args:          cobra.NoArgs,
		SilenceUsage:  true,
		SilenceErrors: true,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return f.run(cmd)
		},
	}
	f.add(cmd.Flags())
	version.AddFlag(cmd)
	cmd.AddCommand(apply.NewCommand())
	cmd.CompletionOptions.DisableDefaultCmd = true
	return cmd
}

func (f *flags) add(fs *pflag.FlagSet) {
	f.shared.Add(fs, configflags.Defaults{Lease: "muster-operators", Port: 10264, Serves: "metrics"})
	fs.StringSliceVar(&f.controllers, "controllers", nil, fmt.Sprintf("controllers to run, from %v (default: all)", config.Controllers))
	fs.Int32Var(&f.healthPort, "health-port", 0, "HTTP port for health checks; 0 disables it (default 10265)")
	fs.StringSliceVar(&f.ownNamespaces, "component-namespaces", nil, "export the readiness of the chart's workloads in these namespaces")
	f.logging.Add(fs, "DEBUG, INFO, WARN or ERROR")
}

func (f *flags) run(cmd *cobra.Command) error {
	if f.shared.Check != "" {
		return configflags.Check(cmd.OutOrStdout(), f.shared.Check, config.LoadOperators)
	}
	if err := f.setLogger(); err != nil {
		return err
	}
	c, err := f.configuration(cmd.Flags())
	if err != nil {
		return err
	}
	ctx, stop := signal.NotifyContext(cmd.Context(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	if err := f.exportComponents(ctx, &c.ClientConnection); err != nil {
		return err
	}
	return Run(ctx, c)
}

func (f *flags) exportComponents(ctx context.Context, c *config.ClientConnection) error {
	server, err := connect(c)
	if err != nil {
		return err
	}
	client, err := kubernetes.NewForConfig(server)
	if err != nil {
		return err
	}
	return metrics.Registry.Register(components.Watch(ctx, client, f.ownNamespaces))
}

// setLogger sends the logs of controller-runtime and klog to the same handler.
func (f *flags) setLogger() error {
	handler, err := f.logging.Handler()
	if err != nil {
		return err
	}
	logger := logr.FromSlogHandler(handler)
	ctrl.SetLogger(logger)
	klog.SetLogger(logger)
	return nil
}

// configuration loads the configuration file, applies the flags, and validates the result.
func (f *flags) configuration(fs *pflag.FlagSet) (*config.OperatorsConfiguration, error) {
	c := config.NewOperatorsConfiguration()
	if f.shared.File != "" {
		var err error
		if c, err = config.LoadOperators(f.shared.File); err != nil {
			return nil, err
		}
	}
	overrides := configflags.Set{Client: &c.ClientConnection, Election: &c.LeaderElection, Serving: &c.Serving}
	f.shared.Apply(fs, overrides, map[string]func(){
		"controllers": func() { c.Controllers = names(f.controllers) },
		"health-port": func() { c.HealthPort = &f.healthPort },
	})
	if errs := c.Validate(); len(errs) > 0 {
		return nil, errs.ToAggregate()
	}
	return c, nil
}

func names(given []string) []config.Controller {
	all := make([]config.Controller, len(given))
	for i, name := range given {
		all[i] = config.Controller(name)
	}
	return all
}
