package plan

import (
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	config "muster.sh/muster/api/config/v1alpha1"
	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/notebook/notebookspec"
)

func TestThePodMountsTheVolumesOfTheNotebookAndItsProfile(t *testing.T) {
	team := map[string]config.NotebookProfile{"team": {NotebookSettings: v1alpha1.NotebookSettings{
		Image: "lab:1", SharedMemorySize: "1Gi", EnvFrom: []corev1.EnvFromSource{{Prefix: "PROFILE_"}},
		Volumes: []v1alpha1.NotebookVolume{{MountPath: "/keys/", ConfigMapName: "old"}, {MountPath: "/data", ClaimName: "team", ReadOnly: true}},
	}}}
	nb := &v1alpha1.Notebook{ObjectMeta: metav1.ObjectMeta{Name: "lab"}}
	nb.Spec.Profile, nb.Spec.EnvFrom = "team", []corev1.EnvFromSource{{Prefix: "OWN_"}}
	nb.Spec.Volumes = []v1alpha1.NotebookVolume{
		{MountPath: "/keys", SecretName: "keys"}, {MountPath: "/out", ClaimName: "team", SubPath: "ann"},
		{MountPath: "/old", ClaimName: "lab-home", ReadOnly: true},
	}
	settings, err := Settings(&nb.Spec, team)
	if err != nil {
		t.Fatal(err)
	}
	pod := Pod(nb, settings, Options{}).Spec
	if want := []corev1.VolumeMount{
		{Name: "home", MountPath: homePath}, {Name: notebookspec.BinaryVolume, MountPath: notebookspec.BinaryDir}, {Name: "volume-0", MountPath: "/data", ReadOnly: true},
		{Name: "volume-1", MountPath: "/keys"}, {Name: "volume-0", MountPath: "/out", SubPath: "ann"},
		{Name: "home", MountPath: "/old", ReadOnly: true}, {Name: "shared-memory", MountPath: "/dev/shm"},
	}; !equality.Semantic.DeepEqual(pod.Containers[0].VolumeMounts, want) {
		t.Fatalf("got the mounts %+v", pod.Containers[0].VolumeMounts)
	}
	if v := pod.Volumes; len(v) != 5 || v[0].PersistentVolumeClaim.ReadOnly || v[2].PersistentVolumeClaim.ReadOnly ||
		v[3].Secret == nil || v[4].EmptyDir.Medium != corev1.StorageMediumMemory || v[4].EmptyDir.SizeLimit.String() != "1Gi" {
		t.Errorf("got the volumes %+v", v)
	}
	if got := pod.Containers[0].EnvFrom; !slices.Equal(got, []corev1.EnvFromSource{{Prefix: "PROFILE_"}, {Prefix: "OWN_"}}) {
		t.Errorf("got the environment sources %+v", got)
	}
	if plain := Pod(nb, &v1alpha1.NotebookSettings{}, Options{}).Spec; len(plain.Volumes) != 2 || len(plain.Containers[0].VolumeMounts) != 2 {
		t.Errorf("a Notebook without volumes has %+v", plain.Volumes)
	}
}

func TestVolumesCannotHideMustersMounts(t *testing.T) {
	for at, want := range map[string]string{
		"/home/notebook/": "home.claimName", "/dev/shm": "sharedMemorySize", "/muster": "another path", "/muster/x": "another path",
	} {
		spec := &v1alpha1.NotebookSpec{}
		spec.Image, spec.Volumes = "lab:1", []v1alpha1.NotebookVolume{{MountPath: at, Ephemeral: true}}
		if _, err := Settings(spec, nil); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v", at, err)
		}
	}
}
