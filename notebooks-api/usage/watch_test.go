package usage

import (
	"errors"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/uuid"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/dynamic/fake"
	metadatafake "k8s.io/client-go/metadata/fake"
	clienttesting "k8s.io/client-go/testing"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/notebooks-api/history"
)

func TestPodsAreRecordedIfOtherResourcesCannotBeListed(t *testing.T) {
	for name, c := range map[string]struct {
		err   error
		delay time.Duration
	}{
		"not served": {apierrors.NewNotFound(schema.GroupResource{}, ""), 0},
		"forbidden":  {apierrors.NewForbidden(schema.GroupResource{}, "", errors.New("no")), 0},
		"broken":     {apierrors.NewServiceUnavailable("the conversion webhook is down"), maxStartDelay},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				log := slog.New(slog.DiscardHandler)
				pods := NewPods(history.NewRecorder(nil, 0, log), func(string, map[string]string) (Owner, bool) { return Owner{}, false }, false)
				lists := map[schema.GroupVersionResource]string{}
				for _, m := range pods.mirrors() {
					lists[m.resource] = "AnyList"
				}
				client := fake.NewSimpleDynamicClientWithCustomListKinds(runtime.NewScheme(), lists)
				client.PrependReactor("list", "*", func(clienttesting.Action) (bool, runtime.Object, error) { return true, nil, c.err })
				metadataClient := metadatafake.NewSimpleMetadataClient(runtime.NewScheme())
				metadataClient.ReactionChain = client.ReactionChain
				pods.observe(pod(uuid.NewString(), "team-a", map[string]string{v1alpha1.QueueLabel: "named"}), false)
				go pods.Run(t.Context(), client, metadataClient, func() bool { return true }, log)
				time.Sleep(c.delay + time.Second) // The clock is fake.
				if !pods.Started() {
					t.Fatal("pods are not recorded")
				}
				if got := pods.Inventory()[0].Note()[0].(*history.Pod).Queue; got != "named" {
					t.Errorf("without Queues the pod is billed to %q, want the queue that it names", got)
				}
			})
		})
	}
}
