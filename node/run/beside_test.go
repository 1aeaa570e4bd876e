package run

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	api "k8s.io/kubelet/pkg/apis/deviceplugin/v1beta1"

	"muster.sh/muster/internal/dev/localcluster/gobuild"
	"muster.sh/muster/internal/dev/socketdir"
)

// registry is a fake of the kubelet's Registration service, which other vendors' plugins call.
type registry struct {
	api.UnimplementedRegistrationServer
	registered chan string // socket names
}

func (r *registry) Register(_ context.Context, request *api.RegisterRequest) (*api.Empty, error) {
	r.registered <- request.Endpoint
	return &api.Empty{}, nil
}

// BenchmarkBesideNVIDIA compares Muster with NVIDIA's device plugin on the same mock GPUs and a fake kubelet. It
// measures how long the kubelet waits for the first device list, for a GPU error, and for the GPU's recovery, which
// NVIDIA's plugin never reports.
func BenchmarkBesideNVIDIA(b *testing.B) {
	programs(b)
	b.Run("muster", func(b *testing.B) {
		s := surround(b)
		faults := filepath.Join(s.Machine.Root, "faults")
		began := time.Now()
		node, watcher := s.start(b, faults)
		stream := s.watch(b, "gpu")
		requireOffered(b, stream, 8)
		reportSince(b, began, "ms-until-registered")
		_, first := taken(b, node)
		_, second := taken(b, watcher)
		_, third := taken(b, childOf(watcher))
		b.ReportMetric(first+second+third, "MiB")
		began = time.Now()
		if err := appendTo(faults, "3 xid 79\n"); err != nil {
			b.Fatal(err)
		}
		requireOffered(b, stream, 7)
		reportSince(b, began, "ms-until-ill")
		if err := appendTo(faults, "3 well\n"); err != nil {
			b.Fatal(err)
		}
		requireOffered(b, stream, 8)
		reportSince(b, began, "ms-until-well")
	})
	b.Run("nvidia", func(b *testing.B) {
		// The plugin's socket path is fixed, so mount a temporary directory there.
		root := socketdir.New(b)
		folder, program, faults := filepath.Join(root, "kubelet/device-plugins"), filepath.Join(root, "nvidia-device-plugin"), filepath.Join(root, "faults")
		build := gobuild.Build{Dir: "../../tools/cluster/nvidia-device-plugin", Env: gobuild.WithC, Args: []string{"-ldflags", "-s -w", "-o", program}, Packages: []string{"."}}
		if err := errors.Join(build.Run(b.Context()), os.MkdirAll(folder, 0o755), syscall.Mkfifo(faults, 0o600)); err != nil {
			b.Fatal(err)
		}
		kubelet, registrar := grpc.NewServer(), &registry{registered: make(chan string, 1)}
		api.RegisterRegistrationServer(kubelet, registrar)
		on, err := net.Listen("unix", filepath.Join(folder, "kubelet.sock"))
		if err != nil {
			b.Fatal(err)
		}
		go func() { _ = kubelet.Serve(on) }()
		defer kubelet.Stop()
		began := time.Now()
		// The mount does not hide the binaries.
		const covered = `mkdir -p /var/lib && mount --bind "$0" /var/lib && exec "$@"`
		plugin := start(b, "unshare", "--mount", "sh", "-c", covered, root, program, "--faults", faults)
		connection, err := grpc.NewClient("unix://"+filepath.Join(folder, <-registrar.registered), grpc.WithTransportCredentials(insecure.NewCredentials()))
		if err != nil {
			b.Fatal(err)
		}
		defer connection.Close()
		stream, err := api.NewDevicePluginClient(connection).ListAndWatch(b.Context(), &api.Empty{})
		if err != nil {
			b.Fatal(err)
		}
		requireOffered(b, stream, 8)
		reportSince(b, began, "ms-until-registered")
		_, memory := taken(b, plugin)
		b.ReportMetric(memory, "MiB")
		began = time.Now()
		if err := appendTo(faults, fmt.Sprintln(3, 79)); err != nil {
			b.Fatal(err)
		}
		requireOffered(b, stream, 7)
		reportSince(b, began, "ms-until-ill")
	})
}

func reportSince(b *testing.B, began time.Time, metric string) {
	b.Helper()
	b.ReportMetric(float64(time.Since(began).Milliseconds()), metric)
}
