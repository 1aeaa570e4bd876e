package logcollector

import (
	"errors"
	"fmt"
	"net/url"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/client-go/kubernetes"
	"k8s.io/client-go/tools/clientcmd"
)

// NewCommand returns the command "muster-node logs".
func NewCommand() *cobra.Command {
	var o Options
	var kubeconfig, buffer, dailyLimit string
	cmd := &cobra.Command{
		Use:   "logs",
		Short: "Send the logs of the node's containers to the log store",
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) (err error) {
			if o.Node == "" {
				return errors.New("--node-name is missing: name the Node object of this machine, or set $NODE_NAME")
			}
			if u, err := url.Parse(o.Store); err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" {
				return errors.New("invalid --store: use the URL of VictoriaLogs, such as http://muster-logs:9428")
			}
			if o.Buffer, err = parseSize(buffer); err != nil {
				return fmt.Errorf("--buffer: %w", err)
			}
			if o.DailyLimit, err = parseSize(dailyLimit); err != nil {
				return fmt.Errorf("--daily-limit: %w", err)
			}
			config, err := clientcmd.BuildConfigFromFlags("", kubeconfig)
			if err != nil {
				return fmt.Errorf("%w; name a cluster with --kubeconfig", err)
			}
			client, err := kubernetes.NewForConfig(config)
			if err != nil {
				return err
			}
			ctx, stop := signal.NotifyContext(cmd.Context(), syscall.SIGINT, syscall.SIGTERM)
			defer stop()
			return Run(ctx, client, o)
		},
	}
	fs := cmd.Flags()
	fs.StringVar(&o.Node, "node-name", os.Getenv("NODE_NAME"), "the node's name (default: $NODE_NAME)")
	fs.StringVar(&o.Store, "store", "", "the URL of VictoriaLogs")
	fs.StringVar(&o.PodLogs, "pod-logs", "/var/log/pods", "the directory in which the kubelet keeps the logs of pods")
	fs.StringVar(&o.Data, "data", "/var/lib/muster-logs", "persistent directory for read positions and buffered lines")
	fs.StringVar(&buffer, "buffer", "10GiB", "the maximum size of the compressed lines that wait for the store; 0 means no limit")
	fs.StringVar(&dailyLimit, "daily-limit", "0", "the log text that one namespace can store from this node in a day; 0 means no limit")
	fs.StringVar(&kubeconfig, "kubeconfig", "", "path of a kubeconfig file (default: the in-cluster configuration)")
	return cmd
}

// parseSize parses a size such as 10GiB, 10Gi or 500KB.
func parseSize(text string) (int64, error) {
	units := strings.NewReplacer("KIB", "Ki", "KI", "Ki", "KB", "k", "K", "k", "I", "i", "B", "")
	size, err := resource.ParseQuantity(units.Replace(strings.ToUpper(text)))
	if err != nil || size.Sign() < 0 {
		return 0, fmt.Errorf("invalid size %q: use a size such as 10GiB", text)
	}
	return size.Value(), nil
}
