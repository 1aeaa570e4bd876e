package mirror

import (
	"context"
	"fmt"
	"log/slog"

	"github.com/spf13/cobra"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/metadata"
	"k8s.io/client-go/metadata/metadatainformer"
	"k8s.io/client-go/tools/cache"
	"k8s.io/client-go/tools/clientcmd"

	"muster.sh/muster/node/mirror/tracker"
)

func newTrackerCommand() *cobra.Command {
	var address, secretFile, rackLabel, kubeconfig string
	cmd := &cobra.Command{
		Use:   "tracker",
		Short: "Assign each downloading node the node from which it gets a layer",
		Args:  cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			config, err := peerTLS(secretFile)
			if err != nil {
				return err
			}
			return untilSignal(cmd, func(ctx context.Context) error {
				rackOf, err := watchRacks(ctx, kubeconfig, rackLabel)
				if err != nil {
					return err
				}
				s, err := listen(address, config, slog.Default())
				if err != nil {
					return fmt.Errorf("--listen: %w", err)
				}
				slog.Info("tracking downloads", "address", address, "rackLabel", rackLabel)
				return s.serve(ctx, tracker.New(rackOf))
			})
		},
	}
	fs := cmd.Flags()
	fs.StringVar(&address, "listen", ":10273", "the address to listen on")
	fs.StringVar(&secretFile, "secret-file", "", "file with the secret that the nodes and the tracker share")
	fs.StringVar(&rackLabel, "rack-label", "", "the node label that names a node's rack (default: all nodes are in one rack)")
	fs.StringVar(&kubeconfig, "kubeconfig", "", "path of a kubeconfig file, for --rack-label (default: the in-cluster configuration)")
	return cmd
}

// watchRacks returns a function that returns the value of a node's label. It returns "" until the nodes have been listed.
func watchRacks(ctx context.Context, kubeconfig, label string) (func(node string) string, error) {
	if label == "" {
		return func(string) string { return "" }, nil
	}
	config, err := clientcmd.BuildConfigFromFlags("", kubeconfig)
	if err != nil {
		return nil, fmt.Errorf("%w; name a cluster with --kubeconfig", err)
	}
	client, err := metadata.NewForConfig(config)
	if err != nil {
		return nil, err
	}
	resource := corev1.SchemeGroupVersion.WithResource("nodes")
	nodes := metadatainformer.NewFilteredMetadataInformer(client, resource, "", 0, cache.Indexers{}, nil)
	go nodes.Informer().RunWithContext(ctx)
	return func(name string) string {
		node, _ := nodes.Lister().Get(name) // An unknown node has no rack.
		if found, ok := node.(*metav1.PartialObjectMetadata); ok {
			return found.Labels[label]
		}
		return ""
	}, nil
}
