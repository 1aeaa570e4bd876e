package services

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/cli/internal/apiclient"
	"muster.sh/muster/cli/internal/output"
	"muster.sh/muster/internal/input/timespan"
	"muster.sh/muster/internal/input/userfile"
	"muster.sh/muster/internal/servicespec"
)

// deployment holds the flags of "muster service deploy".
type deployment struct {
	servicespec.Options
	replicas int32
	envFiles []string
	interval time.Duration
	files    []string
	secrets  []string
	wait     waitFlags
	dryRun   bool
}

func newDeployCommand(c *apiclient.Caller) *cobra.Command {
	d := &deployment{}
	cmd := &cobra.Command{
		Use: "deploy NAME [-- COMMAND...]", Short: "Create or update a service", Args: cobra.MinimumNArgs(1),
		Long: `Create a service, or update an existing service. An update changes only the settings whose flags you set.
Changing the image, command, environment variables or files creates a new version.`,
		Example: `  muster service deploy shop --image registry.example.com/shop:2 --port 8080 --host shop.example.com --queue web --wait
  muster service deploy game --image registry.example.com/game:7 --port 7000/udp --load-balancer --replicas 3
  muster service deploy shop --env LOG_LEVEL=debug --file /etc/shop/settings.yaml=settings.yaml`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if at := cmd.ArgsLenAtDash(); at >= 0 {
				d.Command, args = args[at:], args[:at]
			}
			if len(args) != 1 {
				return errors.New(`specify exactly one service; put the command for its containers after " -- "`)
			}
			if cmd.Flags().Changed("replicas") && d.replicas < 1 {
				namespace, _, err := c.RestConfig()
				if err != nil {
					namespace = "NAMESPACE"
				}
				return fmt.Errorf("--replicas must be at least 1; to scale to zero, run: kubectl scale microservice %s --replicas=0 -n %s",
					args[0], namespace)
			}
			if d.replicas > 0 {
				d.Replicas = &d.replicas
			}
			return deploy(cmd, c, args[0], d)
		},
	}
	fs := cmd.Flags()
	fs.StringVar(&d.Image, "image", "", "container image")
	fs.StringArrayVar(&d.Ports, "port", nil, "port that the container listens on, such as 8080 for HTTP, 9000/grpc or 7000/udp (repeatable)")
	fs.StringArrayVar(&d.Hosts, "host", nil, "host name for access from outside the cluster (repeatable)")
	fs.StringArrayVar(&d.Paths, "path", nil, "path prefix to route at the hosts, such as /api; / routes all paths (repeatable)")
	fs.BoolVar(&d.LoadBalancer, "load-balancer", false, "expose the TCP and UDP ports through a load balancer")
	fs.StringVar(&d.Queue, "queue", "", "queue that the service is charged to")
	fs.Int32Var(&d.replicas, "replicas", 0, "number of pods; with --max, the minimum number")
	fs.Int32Var(&d.Max, "max", 0, "maximum number of pods for autoscaling")
	fs.StringVar(&d.CPU, "cpu", "", "CPU request of each pod, such as 2 or 500m")
	fs.StringVar(&d.Memory, "memory", "", "memory request and limit of each pod, such as 512Mi")
	fs.StringArrayVar(&d.Env, "env", nil, "environment variable, such as A=b; A- removes it (repeatable)")
	fs.StringArrayVar(&d.envFiles, "env-file", nil, "file of NAME=VALUE lines, which --env overrides (repeatable)")
	fs.StringArrayVar(&d.EnvSecret, "env-secret", nil, "environment variable from a Secret, such as PASSWORD=db/password (repeatable)")
	fs.StringArrayVar(&d.secrets, "secret", nil, "secret environment variable from a local file, such as PASSWORD=password.txt "+
		"(repeatable)")
	fs.StringArrayVar(&d.files, "file", nil, "local file to mount in the containers, such as /etc/shop/settings.yaml=settings.yaml "+
		"(repeatable)")
	fs.StringArrayVar(&d.FileSecrets, "file-secret", nil,
		"file to mount from a Secret, such as /etc/tls/tls.key=shop-tls/tls.key (repeatable)")
	fs.StringArrayVar(&d.LogFiles, "log-file", nil, "file for muster logs --source NAME, as PATH or NAME=PATH; NAME- removes it (repeatable)")
	fs.StringVar(&d.Probe, "probe", "", "HTTP path of the readiness probe, such as /healthz")
	fs.StringArrayVar(&d.Volumes, "volume", nil, "volume to mount, as pvc/NAME:PATH, secret/NAME:PATH or configmap/NAME:PATH, optionally "+
		"with :ro; PATH mounts an empty directory, and PATH- removes a volume (repeatable)")
	fs.StringArrayVar(&d.Sidecars, "sidecar", nil, "additional container, as NAME=IMAGE or 'NAME=IMAGE COMMAND ARG...'; NAME- removes it "+
		"(repeatable)")
	fs.StringArrayVar(&d.PodAnnotations, "pod-annotation", nil, "annotation of the pods, as KEY=VALUE; KEY- removes it (repeatable)")
	fs.StringVar(&d.GracePeriod, "grace-period", "", "time that a terminating pod has before it is killed, such as 2m (default 30s)")
	fs.Int32SliceVar(&d.Steps, "steps", nil, "canary steps for new versions, in percent of requests, such as 5,25,100")
	fs.Var(timespan.NewFlag(&d.interval, 0), "interval", "duration of each canary step (default 1m)")
	fs.StringVar(&d.Check, "check", "", "metrics query that checks each canary step, such as traefik or envoy; none removes it")
	fs.StringVar(&d.OnMissingData, "on-missing-data", "", "action if the check has no data at the end of a step: pause or continue")
	d.wait.add(cmd)
	fs.BoolVar(&d.dryRun, "dry-run", false, "print the Microservice without applying it")
	return cmd
}

// complete fills the options from the flags that name files or need conversion.
func (d *deployment) complete() error {
	env, err := userfile.ReadEnv(d.envFiles...)
	if err != nil {
		return fmt.Errorf("--env-file: %w", err)
	}
	d.Env = append(env, d.Env...)
	if d.interval > 0 {
		d.Interval = timespan.Format(d.interval)
	}
	d.Files, d.Secrets = map[string]string{}, map[string]string{}
	for _, text := range d.files {
		path, file, _ := strings.Cut(text, "=")
		if !strings.HasPrefix(path, "/") || file == "" {
			return fmt.Errorf("invalid --file %.80q: use PATH=FILE, such as /etc/shop/settings.yaml=settings.yaml", text)
		}
		if d.Files[path], err = readUTF8(file, "--file-secret"); err != nil {
			return fmt.Errorf("--file: %w", err)
		}
	}
	for _, text := range d.secrets {
		name, file, _ := strings.Cut(text, "=")
		if file == "" {
			return fmt.Errorf("invalid --secret %.40q: use NAME=FILE, such as PASSWORD=password.txt", name)
		}
		value, err := readUTF8(file, "--env-secret")
		if err != nil {
			return fmt.Errorf("--secret: %w", err)
		}
		d.Secrets[name] = strings.TrimSuffix(strings.TrimSuffix(value, "\n"), "\r") // Editors end a file with a newline.
	}
	return nil
}

// readUTF8 reads a text file and keeps its line endings. If the file is not UTF-8 text, the error suggests using the
// flag named by alternative.
func readUTF8(file, alternative string) (string, error) {
	content, err := userfile.ReadContent(file)
	if err != nil {
		return "", err
	}
	if !utf8.Valid(content) {
		return "", fmt.Errorf("%s is not UTF-8 text: save it as UTF-8, or put it in a Secret and use %s", file, alternative)
	}
	return string(content), nil
}

func deploy(cmd *cobra.Command, c *apiclient.Caller, name string, d *deployment) error {
	if err := d.complete(); err != nil {
		return err
	}
	conn, err := c.Connect()
	if err != nil {
		return err
	}
	ctx, out := cmd.Context(), cmd.OutOrStdout()
	ms := &v1alpha1.Microservice{ObjectMeta: metav1.ObjectMeta{Namespace: conn.Namespace, Name: name}}
	done, store := "changed", operationsFor(conn).Change
	switch err := conn.Get(ctx, client.ObjectKeyFromObject(ms), ms); {
	case meta.IsNoMatchError(err):
		return errNoServices
	case apierrors.IsNotFound(err):
		done, store = "created", operationsFor(conn).Create
	case err != nil:
		return err
	}
	output.PrintNotes(cmd, d.Warnings()...)
	if d.dryRun {
		ms.SetGroupVersionKind(v1alpha1.GroupVersion.WithKind("Microservice"))
		if err := (servicespec.Client{Objects: conn}).Preview(ctx, ms, &d.Options); err != nil {
			return err
		}
		if err := validateOnServer(ctx, conn, ms); err != nil {
			return err
		}
		return output.PrintAll(out, []client.Object{ms})
	}
	d.wait.ignoresFailure = hasFailedCanary(ms) && changesOnlyScaleOrRoutes(&d.Options)
	if err := store(ctx, ms, &d.Options); err != nil {
		return err
	}
	if d.Check != "" { // Without the chart's admission policy, only the operator knows whether the check can run.
		if ms, err = getObserved(ctx, conn, name); err == nil {
			err = refusalOf(ms)
		}
		if err != nil {
			return err
		}
	}
	fmt.Fprintf(out, "service %s %s\n", name, done)
	return d.wait.run(cmd, conn, name)
}

// changesOnlyScaleOrRoutes reports whether the options have settings that apply to the serving version, and no others.
func changesOnlyScaleOrRoutes(o *servicespec.Options) bool {
	part := &servicespec.Options{
		Replicas: o.Replicas, Max: o.Max, Queue: o.Queue, Hosts: o.Hosts, Paths: o.Paths, LoadBalancer: o.LoadBalancer,
	}
	return equality.Semantic.DeepEqual(o, part) && !equality.Semantic.DeepEqual(o, &servicespec.Options{})
}

// validateOnServer returns an error if the API server would reject a Microservice as invalid. It ignores other errors,
// so that a dry run needs no permission to write. After "muster login", the API server is not available for this check.
func validateOnServer(ctx context.Context, conn *apiclient.Cluster, ms *v1alpha1.Microservice) (err error) {
	switch {
	case conn.Server != nil:
	case ms.ResourceVersion == "":
		err = conn.Create(ctx, ms.DeepCopy(), client.DryRunAll)
	default:
		err = conn.Update(ctx, ms.DeepCopy(), client.DryRunAll)
	}
	if apierrors.IsInvalid(err) {
		return err
	}
	return nil
}
