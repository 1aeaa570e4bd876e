package servicespec

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/utils/ptr"

	"muster.sh/muster/api/v1alpha1"
)

func TestAnAutoscaledServiceScalesToZeroAndBack(t *testing.T) {
	spec := v1alpha1.MicroserviceSpec{Replicas: ptr.To[int32](4), Autoscaling: &v1alpha1.MicroserviceAutoscaling{Min: 2, Max: 5}}
	for _, step := range []struct{ requested, replicas, minimum int32 }{{3, 4, 3}, {0, 0, 3}, {2, 2, 2}} {
		(&Options{Replicas: &step.requested}).setReplicas(&spec)
		if *spec.Replicas != step.replicas || spec.Autoscaling.Min != step.minimum || spec.Autoscaling.Max != 5 {
			t.Errorf("got %d replicas and %+v, want %+v", *spec.Replicas, spec.Autoscaling, step)
		}
	}
}

func TestOptionsChangeOnlyTheFieldsThatTheySet(t *testing.T) {
	spec := v1alpha1.MicroserviceSpec{Replicas: ptr.To[int32](3)}
	spec.Image, spec.Ports = "shop:1", []v1alpha1.MicroservicePort{{Name: "web", Port: 8080}}
	spec.Env = []corev1.EnvVar{{Name: "A", Value: "1"}, {Name: "B", Value: "1"}}
	w := Options{
		Ports: []string{"8080", " 7000/udp"}, Hosts: []string{" Shop.Example "}, Env: []string{"A=$(B)=$$2", "B-"}, EnvSecret: []string{"PASSWORD=db/password"},
		Files: map[string]string{"/etc/a": "a"}, FileSecrets: []string{"/etc/key=tls/tls.key"}, Probe: "/healthz", CPU: "500m", Memory: " 1Gi",
	}
	if err := w.Set(&spec); err != nil {
		t.Fatal(err)
	}
	if spec.Image != "shop:1" || *spec.Replicas != 3 || spec.Ports[0].Name != "web" || spec.Ports[1].Protocol != v1alpha1.MicroserviceUDP || spec.Hosts[0] != "shop.example" {
		t.Errorf("got spec %+v", spec)
	}
	if len(spec.Env) != 2 || spec.Env[0].Value != "$$(B)=$$$$2" || spec.Env[1].ValueFrom.SecretKeyRef.Key != "password" {
		t.Errorf("got environment %+v", spec.Env)
	}
	if len(spec.Files) != 2 || *spec.Files[0].Content != "a" || spec.Files[1].Secret.Key != "tls.key" || spec.ReadinessProbe.HTTPGet.Port.IntVal != 8080 {
		t.Errorf("got files %+v, probe %+v", spec.Files, spec.ReadinessProbe)
	}
	if limit, request := spec.Resources.Limits["memory"], spec.Resources.Requests["cpu"]; limit.String() != "1Gi" || request.String() != "500m" {
		t.Errorf("got resources %+v", spec.Resources)
	}
}

func TestInvalidOptionsNameTheFix(t *testing.T) {
	for message, w := range map[string]Options{
		"--image":                    {},
		"such as 8080":               {Image: "a", Ports: []string{"http"}},
		"such as 8080, or for other": {Image: "a", Ports: []string{"65536"}},
		"7000/udp":                   {Image: "a", Ports: []string{"7000/sctp"}},
		"NAME=VALUE":                 {Image: "a", Env: []string{"A"}},
		"PASSWORD=db/password":       {Image: "a", EnvSecret: []string{"A=b"}},
		"PATH=SECRET/KEY":            {Image: "a", FileSecrets: []string{"key=tls/key"}},
		"only 4 bytes":               {Image: "a", Memory: "4"},
		"cpu: invalid":               {Image: "a", CPU: "1e999999999"},
		"interval: ":                 {Image: "a", Interval: "soon"},
		"NUL byte":                   {Image: "a", Secrets: map[string]string{"A": "a\x00"}},
		"name of a variable":         {Image: "a", Secrets: map[string]string{"a=b": ""}},
		"memory: invalid size":       {Image: "a", Memory: "1GB!"},
		"name an HTTP port":          {Image: "a", Probe: "/healthz"},
		"write a path such as /hea":  {Image: "a", Ports: []string{"80"}, Probe: "healthz"},
	} {
		if err := w.Set(&v1alpha1.MicroserviceSpec{}); err == nil || !strings.Contains(err.Error(), message) {
			t.Errorf("%+v: error %v, want %q", w, err, message)
		}
	}
}
