// Package mirror measures pulls through the image mirror beside direct pulls, with each node in its own network namespace.
package mirror

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"

	"muster.sh/muster/benchmarks/meter"
	"muster.sh/muster/internal/dev/localcluster/network"
)

const mebibyte = 1 << 20

type options struct {
	nodes []int
	// The sizes are in MiB, and the rates are in MiB per second.
	layers, layerSize, registryRate, nodeRate int
	direct                                    bool
}

// NewCommand returns the command that runs the benchmark.
func NewCommand() *cobra.Command {
	var o options
	c := &cobra.Command{
		Use:   "mirror",
		Short: "Measure pulls through the image mirror, beside direct pulls",
		Long: `Run a registry and several nodes in network namespaces with limited upload rates. All nodes pull the same
incompressible image at once, first through empty mirrors, and then directly. The direct pulls take about
half an hour. Needs root, and muster-node next to this binary.`,
		Args: cobra.NoArgs,
		RunE: func(c *cobra.Command, _ []string) error {
			if len(o.nodes) == 0 || slices.Min(o.nodes) < 1 || slices.Max(o.nodes) > network.MaxNodes {
				return fmt.Errorf("--nodes must be from 1 to %d", network.MaxNodes)
			} else if min(o.layers, o.layerSize, o.registryRate, o.nodeRate) < 1 {
				return errors.New("--layers, --layer-size, --registry-rate and --node-rate must be at least 1")
			}
			return o.run(c.Context(), c.OutOrStdout(), c.ErrOrStderr())
		},
	}
	fs := c.Flags()
	fs.IntSliceVar(&o.nodes, "nodes", []int{1, 4, 16, 32}, "numbers of nodes")
	fs.IntVar(&o.layers, "layers", 4, "number of layers")
	fs.IntVar(&o.layerSize, "layer-size", 64, "size of each layer in MiB")
	fs.IntVar(&o.registryRate, "registry-rate", 8, "upload rate of the registry in MiB/s")
	fs.IntVar(&o.nodeRate, "node-rate", 16, "upload rate of each node in MiB/s")
	fs.BoolVar(&o.direct, "direct", true, "also measure direct pulls")
	return c
}

func (o *options) run(ctx context.Context, out, progress io.Writer) (err error) {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	s := &site{binary: filepath.Join(filepath.Dir(self), "muster-node")}
	defer func() { err = errors.Join(err, s.close()) }()
	if err := s.start(ctx, o); err != nil {
		return err
	}
	table := tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "PULL\tNODES\tTIME UNTIL ALL HAVE THE IMAGE\tSENT BY THE REGISTRY\tPEAK MEMORY OF A MIRROR")
	for _, how := range []string{"mirror", "direct"} {
		for _, nodes := range o.nodes {
			if how == "direct" && !o.direct {
				continue
			}
			r, err := s.measure(ctx, nodes, how == "mirror")
			if err != nil {
				return fmt.Errorf("%s, %d nodes: %w", how, nodes, err)
			}
			memory := "-"
			if r.memory > 0 {
				memory = fmt.Sprintf("%d MB", r.memory/1e6)
			}
			row := fmt.Sprintf("%s\t%d\t%.1f s\t%.2f images\t%s", how, nodes, r.took.Seconds(),
				float64(r.sent)/float64(o.layers*o.layerSize*mebibyte), memory)
			fmt.Fprintln(progress, row)
			fmt.Fprintln(table, row)
		}
	}
	return table.Flush()
}

type result struct {
	took time.Duration
	// sent is the number of bytes that the registry has sent, and memory is the highest resident memory of any mirror.
	sent, memory int64
}

// measure pulls the image on the first nodes at once.
func (s *site) measure(ctx context.Context, nodes int, mirrored bool) (r result, err error) {
	var running *mirrors
	if mirrored {
		running, err = s.startMirrors(ctx, nodes)
		defer func() { err = errors.Join(err, running.stop()) }()
		if err != nil {
			return r, err
		}
	}
	s.registry.BlobBytes.Store(0)
	started := time.Now()
	group, pullCtx := errgroup.WithContext(ctx)
	for i := range nodes {
		group.Go(func() error {
			if mirrored {
				return s.pull(pullCtx, s.nodes[i], mirrorAddress, running.certificates[i])
			}
			return s.pull(pullCtx, s.nodes[i], registryAddress.String(), s.certificates)
		})
	}
	err = group.Wait()
	r.took, r.sent = time.Since(started), s.registry.BlobBytes.Load()
	for i := 0; mirrored && i < nodes; i++ {
		cost, costErr := meter.Process(running.processes[i+1].Process.Pid)
		r.memory, err = max(r.memory, cost.PeakMemory), errors.Join(err, costErr)
	}
	return r, err
}
