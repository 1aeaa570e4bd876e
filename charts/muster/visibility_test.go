package chart_test

import (
	"slices"
	"strings"
	"testing"
)

func TestTheAPIServerReachesTheSchedulerOnTheVisibilityPort(t *testing.T) {
	target := renderPart(t, "visibility").service.Spec.Ports[0].TargetPort.StrVal
	for set, want := range map[string]struct {
		flag  string
		ports []int32 // The last port is the Service's target.
	}{
		`replicas=2`:               {"--visibility-port=10250", []int32{10263, 10250}},
		`visibility.port=9443`:     {"--visibility-port=9443", []int32{10263, 9443}},
		`config.serving.port=8443`: {"--visibility-port=10250", []int32{8443, 10250}},
		`visibility.port=10263`:    {"", []int32{10263}},
		`visibility.enabled=false`: {"", []int32{10263}},
	} {
		container := render(t, set).deployment.Spec.Template.Spec.Containers[0]
		var ports []int32
		for _, port := range container.Ports {
			ports = append(ports, port.ContainerPort)
		}
		if !slices.Equal(ports, want.ports) || container.Ports[len(ports)-1].Name != target || strings.Join(container.Args[1:], " ") != want.flag {
			t.Errorf("%s: the Service targets %s, and the scheduler has %v and %v", set, target, container.Ports, container.Args)
		}
	}
}

func TestTheNotesShowHowToCheckTheAPIService(t *testing.T) {
	for set, want := range map[string]bool{"visibility.port=9443": true, "visibility.enabled=false": false} {
		out, err := runHelm(t, "install", "r", ".", "--dry-run=client", "--set-json", image, "--set", "crds.enabled=false,"+set)
		if err != nil {
			t.Fatal(err)
		}
		_, notes, _ := strings.Cut(string(out), "\nNOTES:\n")
		if got := strings.Contains(notes, "condition=Available apiservice/") && strings.Contains(notes, "port 9443"); got != want {
			t.Errorf("%s: the notes are\n%s", set, notes)
		}
	}
}
