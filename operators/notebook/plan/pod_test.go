package plan

import (
	"slices"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	config "muster.sh/muster/api/config/v1alpha1"
	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/notebook/notebookspec"
)

var profiles = map[string]config.NotebookProfile{"small": {NotebookSettings: v1alpha1.NotebookSettings{
	Image: "lab:1", Queue: "research", Env: []corev1.EnvVar{{Name: "A", Value: "1"}, {Name: "B", Value: "1"}},
	Resources: corev1.ResourceRequirements{Requests: corev1.ResourceList{"cpu": resource.MustParse("1"), "memory": resource.MustParse("2Gi")}},
}}}

func TestNotebookOverridesItsProfile(t *testing.T) {
	spec := &v1alpha1.NotebookSpec{Profile: "small", NotebookSettings: v1alpha1.NotebookSettings{
		Resources: corev1.ResourceRequirements{Requests: corev1.ResourceList{"cpu": resource.MustParse("4")}}, Env: []corev1.EnvVar{{Name: "B", Value: "2"}},
	}}
	s, err := Settings(spec, profiles)
	if err != nil {
		t.Fatal(err)
	}
	cpu, memory := s.Resources.Requests["cpu"], s.Resources.Requests["memory"]
	if s.Image != "lab:1" || s.Queue != "research" || s.Server != v1alpha1.JupyterLab || cpu.String() != "4" || memory.String() != "2Gi" || len(s.Env) != 2 {
		t.Errorf("got settings %+v", s)
	}
	if !slices.Contains(s.Env, corev1.EnvVar{Name: "B", Value: "2"}) {
		t.Errorf("got environment %v", s.Env)
	}
	for _, invalid := range []v1alpha1.NotebookSpec{{Profile: "large"}, {}} {
		if _, err := Settings(&invalid, profiles); err == nil || !strings.Contains(err.Error(), "small") {
			t.Errorf("%+v: error %v, want one that names the profiles", invalid, err)
		}
	}
}

func TestThePodIsChargedAndHasWhatSparkNeeds(t *testing.T) {
	nb := &v1alpha1.Notebook{ObjectMeta: metav1.ObjectMeta{Namespace: "team", Name: "lab", UID: "u"}}
	s := &v1alpha1.NotebookSettings{
		Server: v1alpha1.JupyterLab, Image: "lab:1", Queue: "research",
		Spark: &v1alpha1.NotebookSpark{Executors: 3, Conf: map[string]string{"spark.a": "$(HOME)"}},
	}
	pod := Pod(nb, s, Options{SchedulerName: notebookspec.BinaryVolume, Image: "muster:1", IdleTimeout: 2 * time.Hour})
	if pod.Labels[v1alpha1.QueueLabel] != "research" || pod.Annotations[v1alpha1.GangMembersAnnotation] != "1" || pod.Spec.SchedulerName != "muster" {
		t.Errorf("the pod is not charged to a queue: %v %v", pod.Labels, pod.Annotations)
	}
	if pod.Spec.ServiceAccountName != "notebook-spark" || !*pod.Spec.AutomountServiceAccountToken {
		t.Error("Spark cannot create executors")
	}
	args := pod.Spec.Containers[0].Args
	for _, want := range []string{
		"--path=/notebooks/team/lab/", "--idle-timeout=2h0m0s", "--spark-conf=spark.kubernetes.driver.pod.name=lab-notebook", "--spark-conf=spark.executor.instances=3",
		"--spark-conf=spark.kubernetes.executor.annotation.muster.sh/min-executors=3", "--spark-conf=spark.kubernetes.executor.label.muster.sh/queue=research",
		"--spark-conf=spark.kubernetes.container.image=lab:1", "--spark-conf=spark.a=$$(HOME)",
	} {
		if !slices.Contains(args, want) {
			t.Errorf("missing %s: %v", want, args)
		}
	}
	s.Spark = nil
	if pod = Pod(nb, s, Options{}); *pod.Spec.AutomountServiceAccountToken {
		t.Error("the pod has an API token that was not requested")
	}
	home, err := Home(nb, s)
	if err != nil || home.Name != "lab-home" || len(home.OwnerReferences) > 0 {
		t.Errorf("the home volume would be deleted with the Notebook: %+v (%v)", home, err)
	}
}

func TestThePodAndItsExecutorsGetThePullSecretsOfTheNotebookAndItsProfile(t *testing.T) {
	private := map[string]config.NotebookProfile{"private": {NotebookSettings: v1alpha1.NotebookSettings{
		Image: "lab:1", ImagePullSecrets: []corev1.LocalObjectReference{{Name: "platform"}},
	}}}
	nb := &v1alpha1.Notebook{Spec: v1alpha1.NotebookSpec{Profile: "private", NotebookSettings: v1alpha1.NotebookSettings{
		ImagePullSecrets: []corev1.LocalObjectReference{{Name: "team"}}, Spark: &v1alpha1.NotebookSpark{},
	}}}
	settings, err := Settings(&nb.Spec, private)
	if err != nil {
		t.Fatal(err)
	}
	pod := Pod(nb, settings, Options{}).Spec
	if want := []corev1.LocalObjectReference{{Name: "team"}, {Name: "platform"}}; !slices.Equal(pod.ImagePullSecrets, want) {
		t.Errorf("the pod has the pull secrets %v, want %v", pod.ImagePullSecrets, want)
	}
	if args := pod.Containers[0].Args; !slices.Contains(args, "--spark-conf=spark.kubernetes.container.image.pullSecrets=team,platform") {
		t.Errorf("the executors lack the pull secrets: %v", args)
	}
}

func TestPodHasTheFlavorsOfItsNotebook(t *testing.T) {
	nb := &v1alpha1.Notebook{ObjectMeta: metav1.ObjectMeta{Annotations: map[string]string{v1alpha1.FlavorsAnnotation: "h100"}}}
	settings := &v1alpha1.NotebookSettings{Server: v1alpha1.JupyterLab}
	if got := Pod(nb, settings, Options{}).Annotations; got[v1alpha1.FlavorsAnnotation] != "h100" {
		t.Errorf("got annotations %v", got)
	}
}
