package cluster

import (
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
)

func TestTheImagesThatAPodUses(t *testing.T) {
	digest := "@sha256:" + strings.Repeat("a", 64)
	for _, c := range []struct{ image, imageID, want string }{
		{"r.io:5000/own/tools/app", "", "map[own:[tools/app:latest]]"},
		{"r.io:5000/own/app:1" + digest, "", "map[own:[app" + digest + "]]"},
		{"r.io:5000/other/app:1", "", "map[]"},
		{"r.io:5000/other/app:1", "docker.io/same/image" + digest, "map[other:[app:1 app" + digest + "]]"},
		{"r.io:5000/../app:1", "pulled", "map[]"},
		{"r.io/own/app:1", "", "map[]"},
		{"r.io:5000/own", "", "map[]"},
	} {
		full := &corev1.Pod{}
		full.Namespace, full.Spec.InitContainers = "own", []corev1.Container{{Name: "c", Image: c.image}}
		full.Status.InitContainerStatuses = []corev1.ContainerStatus{{Name: "c", ImageID: c.imageID}}
		trimmed, err := (&View{host: "r.io:5000"}).trimPod(full)
		if got := fmt.Sprint(trimmed.(*pod).uses); err != nil || got != c.want {
			t.Errorf("%s: got %s, %v; want %s", c.image, got, err, c.want)
		}
	}
}
