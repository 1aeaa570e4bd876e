package notebookspec

import (
	"encoding/json"
	"strings"
	"testing"

	"muster.sh/muster/api/v1alpha1"
)

func TestVolumeFlagsAreParsed(t *testing.T) {
	for text, want := range map[string]NotebookVolume{
		"team:/data":           {MountPath: "/data", ClaimName: "team"},
		"pvc/team:/data:ro":    {MountPath: "/data", ClaimName: "team", ReadOnly: true},
		"secret/keys:/keys":    {MountPath: "/keys", SecretName: "keys"},
		"configMap/pip:/etc/p": {MountPath: "/etc/p", ConfigMapName: "pip"},
		"/scratch":             {MountPath: "/scratch", Ephemeral: true},
	} {
		if got, err := ParseVolume(text); err != nil || got != want {
			t.Errorf("%s: got %+v (%v)", text, got, err)
		}
	}
	for _, text := range []string{"", "team", "/etc:/data", "./data:/data", "hostPath/etc:/data", "secret/:/keys", "team:/data:readonly"} {
		if got, err := ParseVolume(text); err == nil {
			t.Errorf("%q is accepted as %+v", text, got)
		}
	}
}

func TestInvalidSourcesAreRefused(t *testing.T) {
	for body, want := range map[string]string{
		`{"volumes": [{"mountPath": "data", "claimName": "a"}]}`:                                       "absolute path",
		`{"volumes": [{"mountPath": "/data"}]}`:                                                        "exactly one",
		`{"volumes": [{"mountPath": "/data", "claimName": "a", "secretName": "b"}]}`:                   "exactly one",
		`{"volumes": [{"mountPath": "/data", "claimName": "other/a"}]}`:                                "invalid name",
		`{"volumes": [{"mountPath": "/data", "claimName": "a", "subPath": "../b"}]}`:                   "invalid subPath",
		`{"volumes": [{"mountPath": "/a", "claimName": "a"}, {"mountPath": "/a/", "claimName": "b"}]}`: "same path",
		`{"envFrom": [{"prefix": "A_"}]}`:                                                              "envFrom[0]",
		`{"sharedMemorySize": "2"}`:                                                                    "only 2 bytes",
	} {
		var request Options
		if err := json.Unmarshal([]byte(body), &request); err != nil {
			t.Fatal(err)
		}
		if _, err := request.Set(&v1alpha1.NotebookSpec{}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", body, err, want)
		}
	}
}

func TestOnlyAnEmptyListRemovesSources(t *testing.T) {
	spec := &v1alpha1.NotebookSpec{}
	for _, step := range []struct {
		body string
		want int
	}{
		{`{"volumes": [{"mountPath": "/a", "claimName": "a"}], "envFrom": [{"secretRef": {"name": "b"}}], "sharedMemorySize": "2g"}`, 1},
		{`{"image": "lab:2"}`, 1},
		{`{"volumes": [], "envFrom": []}`, 0},
	} {
		var request Options
		if err := json.Unmarshal([]byte(step.body), &request); err != nil {
			t.Fatal(err)
		}
		_, err := request.Set(spec)
		if err != nil || len(spec.Volumes) != step.want || len(spec.EnvFrom) != step.want || spec.SharedMemorySize != "2Gi" {
			t.Errorf("%s: got %+v (%v)", step.body, spec, err)
		}
	}
}
