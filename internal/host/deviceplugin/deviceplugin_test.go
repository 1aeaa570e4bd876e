package deviceplugin

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"testing"

	"github.com/fsnotify/fsnotify"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	api "k8s.io/kubelet/pkg/apis/deviceplugin/v1beta1"
	registration "k8s.io/kubelet/pkg/apis/pluginregistration/v1"

	"muster.sh/muster/internal/dev/socketdir"
)

// newest waits for a new socket in the directory, and marks it as seen.
func newest(t *testing.T, dir string) string {
	t.Helper()
	watch, err := fsnotify.NewWatcher()
	if err != nil {
		t.Fatal(err)
	}
	defer watch.Close()
	if err := watch.Add(dir); err != nil {
		t.Fatal(err)
	}
	for {
		sockets, err := filepath.Glob(filepath.Join(dir, "*.sock"))
		if err != nil {
			t.Fatal(err)
		}
		for _, socket := range sockets {
			if _, err := os.Stat(socket + ".seen"); err != nil {
				if err := os.WriteFile(socket+".seen", nil, 0o600); err != nil {
					t.Fatal(err)
				}
				return socket
			}
		}
		select {
		case <-watch.Events:
		case <-t.Context().Done():
			t.Fatal("no new socket appeared")
		}
	}
}

// serve starts a plugin and connects to it as the kubelet does.
func serve(t *testing.T, p *Plugin, dir string) *grpc.ClientConn {
	t.Helper()
	ctx, stop := context.WithCancel(t.Context())
	served := make(chan error)
	go func() { served <- p.Serve(ctx, dir) }()
	t.Cleanup(func() {
		stop()
		if err := <-served; err != nil {
			t.Error(err)
		}
	})
	return connect(t, dir)
}

// connect waits for a new socket and connects to it.
func connect(t *testing.T, dir string) *grpc.ClientConn {
	t.Helper()
	connection, err := grpc.NewClient("unix://"+newest(t, dir),
		grpc.WithTransportCredentials(insecure.NewCredentials()), grpc.WithDefaultCallOptions(grpc.WaitForReady(true)))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = connection.Close() })
	return connection
}

func TestTheKubeletLearnsOfEachChange(t *testing.T) {
	p := New(Kind{Resource: "nvidia.com/gpu", Give: ByCDI(func(id string) string { return "muster.sh/gpu=" + id })}, slog.New(slog.DiscardHandler))
	p.Offer([]Device{{ID: "a", Healthy: true, Zone: new(1)}, {ID: "b", Healthy: true}})
	connection := serve(t, p, socketdir.New(t))
	info, err := registration.NewRegistrationClient(connection).GetInfo(t.Context(), &registration.InfoRequest{})
	if err != nil || info.Type != registration.DevicePlugin || info.Name != "nvidia.com/gpu" {
		t.Fatalf("it registers as %v (%v)", info, err)
	}
	kubelet := api.NewDevicePluginClient(connection)
	stream, err := kubelet.ListAndWatch(t.Context(), &api.Empty{})
	if err != nil {
		t.Fatal(err)
	}
	first, err := stream.Recv()
	if err != nil || first.Devices[0].Topology.Nodes[0].ID != 1 || first.Devices[1].Topology != nil {
		t.Fatalf("it offers %v (%v); an unknown zone is none", first, err)
	}
	p.Offer([]Device{{ID: "a", Healthy: true, Zone: new(1)}, {ID: "b"}})
	if next, err := stream.Recv(); err != nil || next.Devices[1].Health != api.Unhealthy {
		t.Errorf("an unhealthy device is offered as %v (%v)", next, err)
	}
	request := func(ids ...string) *api.AllocateRequest {
		return &api.AllocateRequest{ContainerRequests: []*api.ContainerAllocateRequest{{DevicesIds: ids}}}
	}
	response, err := kubelet.Allocate(t.Context(), request("a"))
	if err != nil || response.ContainerResponses[0].CdiDevices[0].Name != "muster.sh/gpu=a" {
		t.Errorf("a container gets %v (%v)", response, err)
	}
	if _, err := kubelet.Allocate(t.Context(), request("gone")); err == nil {
		t.Error("a container gets a device that is not there")
	}
}

func TestANewVersionServesBesideTheOld(t *testing.T) {
	dir := socketdir.New(t)
	dead, err := net.ListenUnix("unix", &net.UnixAddr{Name: filepath.Join(dir, "muster-gpu-dead.sock")})
	if err != nil {
		t.Fatal(err)
	}
	dead.SetUnlinkOnClose(false) // as if it was killed
	if err := errors.Join(dead.Close(), os.WriteFile(filepath.Join(dir, "muster-gpu-dead.sock.seen"), nil, 0o600)); err != nil {
		t.Fatal(err)
	}
	var versions []api.DevicePluginClient
	for range 2 {
		p := New(Kind{Resource: "nvidia.com/gpu"}, slog.New(slog.DiscardHandler))
		p.Offer([]Device{{ID: "a"}})
		versions = append(versions, api.NewDevicePluginClient(serve(t, p, dir)))
	}
	for i, version := range versions {
		if _, err := version.GetDevicePluginOptions(t.Context(), &api.Empty{}); err != nil {
			t.Errorf("version %d: %v", i, err)
		}
	}
	if sockets, err := filepath.Glob(filepath.Join(dir, "*.sock")); err != nil || len(sockets) != 2 {
		t.Errorf("there are %v (%v)", sockets, err)
	}
}

// Before 1.37, the kubelet disconnects the new version of a plugin when the old version exits, and only dials new sockets.
func TestPluginRegistersAgainAfterADisconnect(t *testing.T) {
	dir := socketdir.New(t)
	p := New(Kind{Resource: "nvidia.com/gpu"}, slog.New(slog.DiscardHandler))
	p.watchTimeout = 0
	p.Offer([]Device{{ID: "a", Healthy: true}})
	connection := serve(t, p, dir)
	// The first disconnect comes before ListAndWatch. The socket may close before the response is sent.
	registered := &registration.RegistrationStatus{PluginRegistered: true}
	_, _ = registration.NewRegistrationClient(connection).NotifyRegistrationStatus(t.Context(), registered)
	for range 2 {
		connection = connect(t, dir)
		stream, err := api.NewDevicePluginClient(connection).ListAndWatch(t.Context(), &api.Empty{})
		if err != nil {
			t.Fatal(err)
		}
		if list, err := stream.Recv(); err != nil || len(list.Devices) != 1 {
			t.Fatalf("the new socket offers %v (%v)", list, err)
		}
		if sockets, err := filepath.Glob(filepath.Join(dir, "*.sock")); err != nil || len(sockets) != 1 {
			t.Errorf("want one socket, got %v (%v)", sockets, err)
		}
		_ = connection.Close()
	}
}
