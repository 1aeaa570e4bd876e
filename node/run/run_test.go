package run

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/fsnotify/fsnotify"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"k8s.io/client-go/rest"
	api "k8s.io/kubelet/pkg/apis/deviceplugin/v1beta1"
	podresources "k8s.io/kubelet/pkg/apis/podresources/v1"

	"muster.sh/muster/gpu"
	"muster.sh/muster/internal/atomicfile"
	"muster.sh/muster/internal/dev/socketdir"
	"muster.sh/muster/internal/host/devices"
	"muster.sh/muster/internal/host/gpuhealth"
	"muster.sh/muster/internal/host/gpureport"
)

// surroundings contains a fake machine, kubelet and API server.
type surroundings struct {
	podresources.UnimplementedPodResourcesListerServer
	Options
	credentials *rest.Config

	mu    sync.Mutex
	pods  []*podresources.PodResources
	gives []*podresources.ContainerDevices
	// written receives each event as KIND/NAME REASON, each label, and "zones" for each update of the zones.
	written chan string
}

func surround(t testing.TB) *surroundings {
	t.Helper()
	dir := socketdir.New(t)
	s := &surroundings{written: make(chan string, 100)}
	for name, content := range map[string]string{"sys/devices/system/cpu/online": "0-3\n", "proc/meminfo": "MemTotal: 1024 kB\n", "plugins/.keep": ""} {
		file := filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o755), os.WriteFile(file, []byte(content), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	on, err := net.Listen("unix", filepath.Join(dir, "kubelet.sock"))
	if err != nil {
		t.Fatal(err)
	}
	kubelet := grpc.NewServer()
	podresources.RegisterPodResourcesListerServer(kubelet, s)
	go func() { _ = kubelet.Serve(on) }()
	t.Cleanup(kubelet.Stop)
	server := httptest.NewTLSServer(http.HandlerFunc(s.serve))
	t.Cleanup(server.Close)
	host, port, err := net.SplitHostPort(server.Listener.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	number, _ := strconv.Atoi(port)
	s.credentials = &rest.Config{Host: server.URL, TLSClientConfig: rest.TLSClientConfig{Insecure: true}, ContentConfig: rest.ContentConfig{ContentType: "application/json"}}
	s.Options = Options{
		Node: "n", Machine: devices.Machine{Root: dir}, GPUs: filepath.Join(dir, "gpus.json"), Replicas: 1, MIG: gpu.Whole,
		Resources: filepath.Join(dir, "kubelet.sock"), Plugins: filepath.Join(dir, "plugins"), Drivers: dir, Kubelet: host, KubeletPort: number,
		CDI: filepath.Join(dir, "cdi"), Interval: 10 * time.Millisecond, LookAgain: time.Hour, Log: slog.New(slog.NewTextHandler(t.Output(), nil)),
	}
	return s
}

// serve acts as the API server and as the kubelet's configuration endpoint.
func (s *surroundings) serve(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Type", "application/json")
	var sent struct {
		Reason    string
		Metadata  struct{ Labels map[string]string }
		Regarding struct{ Kind, Name, UID string }
	}
	if r.Method != http.MethodGet {
		if err := json.NewDecoder(r.Body).Decode(&sent); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
	}
	switch path := r.URL.Path; {
	case path == "/configz":
		_, _ = fmt.Fprint(w, `{"kubeletconfig":{"topologyManagerPolicy":"none"}}`)
	case path == "/api/v1/nodes/n" && r.Method == http.MethodPatch:
		s.written <- "label gpu.count=" + sent.Metadata.Labels["nvidia.com/gpu.count"]
		_ = json.NewEncoder(w).Encode(map[string]any{"kind": "Node", "apiVersion": "v1", "metadata": map[string]any{"name": "n", "labels": sent.Metadata.Labels}})
	case path == "/api/v1/nodes/n":
		_, _ = fmt.Fprint(w, `{"kind":"Node","apiVersion":"v1","metadata":{"name":"n","uid":"1"}}`)
	case strings.HasPrefix(path, "/api/v1/namespaces/team-a/pods/"):
		_, _ = fmt.Fprintf(w, `{"kind":"Pod","apiVersion":"v1","metadata":{"name":%q,"namespace":"team-a","uid":"2"}}`, filepath.Base(path))
	case strings.HasSuffix(path, "/events"):
		s.written <- fmt.Sprintf("%s/%s (%s) %s", sent.Regarding.Kind, sent.Regarding.Name, sent.Regarding.UID, sent.Reason)
		_, _ = fmt.Fprint(w, `{"kind":"Event","apiVersion":"events.k8s.io/v1"}`)
	case r.Method == http.MethodPost:
		s.written <- "zones"
		_, _ = fmt.Fprint(w, `{"kind":"NodeResourceTopology","apiVersion":"topology.node.k8s.io/v1alpha2","metadata":{"name":"n"},"zones":[]}`)
	default:
		w.WriteHeader(http.StatusNotFound)
		_, _ = fmt.Fprint(w, `{"kind":"Status","apiVersion":"v1","status":"Failure","reason":"NotFound","code":404}`)
	}
}

func (s *surroundings) List(context.Context, *podresources.ListPodResourcesRequest) (*podresources.ListPodResourcesResponse, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return &podresources.ListPodResourcesResponse{PodResources: s.pods}, nil
}

func (s *surroundings) GetAllocatableResources(context.Context, *podresources.AllocatableResourcesRequest) (*podresources.AllocatableResourcesResponse, error) {
	return &podresources.AllocatableResourcesResponse{Devices: s.gives}, nil
}

// hold allocates devices to a pod. Without devices, it removes the pod.
func (s *surroundings) hold(ids ...string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.pods = nil
	if len(ids) > 0 {
		s.pods = []*podresources.PodResources{{Namespace: "team-a", Name: "train", Containers: []*podresources.ContainerResources{
			{Name: "main", Devices: []*podresources.ContainerDevices{{ResourceName: gpu.Resource, DeviceIds: ids}}},
		}}}
	}
}

// writeReport writes a muster-nvml report with two GPUs. The first GPU has the given state.
func (s *surroundings) writeReport(t *testing.T, state gpuhealth.State) {
	t.Helper()
	first := gpuhealth.Health{State: state}
	if state != gpuhealth.Healthy {
		first.Reason = "XID 79: it has fallen off the bus"
	}
	data, err := json.Marshal(&gpureport.Report{Driver: "565.1", GPUs: []gpureport.GPU{{UUID: "a", Health: first, Mocked: true}, {UUID: "b", Index: 1, Mocked: true}}})
	if err == nil {
		err = atomicfile.Write(s.GPUs, data, 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// run runs muster-node until the test ends.
func (s *surroundings) run(t *testing.T) {
	t.Helper()
	ctx, stop := context.WithCancel(t.Context())
	ended := make(chan error)
	go func() { ended <- Run(ctx, s.credentials, s.Options) }()
	t.Cleanup(func() {
		stop()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
}

// watch returns the kubelet's stream of devices for a resource, such as gpu.
func (s *surroundings) watch(t testing.TB, name string) grpc.ServerStreamingClient[api.ListAndWatchResponse] {
	t.Helper()
	folder, err := fsnotify.NewWatcher()
	if err != nil {
		t.Fatal(err)
	}
	defer folder.Close()
	if err := folder.Add(s.Plugins); err != nil {
		t.Fatal(err)
	}
	for {
		if sockets, _ := filepath.Glob(filepath.Join(s.Plugins, "muster-"+name+"-*.sock")); len(sockets) > 0 {
			connection, err := grpc.NewClient("unix://"+sockets[0], grpc.WithTransportCredentials(insecure.NewCredentials()), grpc.WithDefaultCallOptions(grpc.WaitForReady(true)))
			if err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { _ = connection.Close() })
			stream, err := api.NewDevicePluginClient(connection).ListAndWatch(t.Context(), &api.Empty{})
			if err != nil {
				t.Fatal(err)
			}
			return stream
		}
		<-folder.Events
	}
}

// requireOffered waits until the kubelet sees the given number of healthy GPUs.
func requireOffered(t testing.TB, stream grpc.ServerStreamingClient[api.ListAndWatchResponse], healthy int) {
	t.Helper()
	for n := -1; n != healthy; {
		response, err := stream.Recv()
		if err != nil {
			t.Fatal(err)
		}
		n = 0
		for _, d := range response.Devices {
			if d.Health == api.Healthy {
				n++
			}
		}
	}
}

// requireWritten waits until the API server has received all the given writes.
func (s *surroundings) requireWritten(t testing.TB, all ...string) {
	t.Helper()
	missing := map[string]bool{}
	for _, text := range all {
		missing[text] = true
	}
	for len(missing) > 0 {
		delete(missing, <-s.written)
	}
}

func TestUnhealthyGPUIsReportedEverywhere(t *testing.T) {
	s := surround(t)
	s.writeReport(t, gpuhealth.Healthy)
	s.hold("a")
	s.run(t)
	offered := s.watch(t, "gpu")
	requireOffered(t, offered, 2)
	s.requireWritten(t, "label gpu.count=2")
	s.writeReport(t, gpuhealth.Unhealthy)
	requireOffered(t, offered, 1)
	s.requireWritten(t, "Node/n (n) GPUUnhealthy", "Pod/train (2) GPUUnhealthy")
	s.writeReport(t, gpuhealth.Recovering)
	s.requireWritten(t, "Node/n (n) GPURecovering")
	s.writeReport(t, gpuhealth.Healthy)
	requireOffered(t, offered, 2)
	s.requireWritten(t, "Node/n (n) GPURecovered")
}

func TestGPUsThatPodsHaveStayOfferedAsTheyWere(t *testing.T) {
	s := surround(t)
	s.writeReport(t, gpuhealth.Healthy)
	s.hold("a")
	s.DRA = true
	s.run(t)
	requireOffered(t, s.watch(t, "gpu"), 2)
}
