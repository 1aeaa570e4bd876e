package spark

import (
	"encoding/json"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/kubeflow/spark-operator/v2/api/v1beta2"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/test/testcluster"
)

const (
	// historyServer is the URL of the chart's history server in the test namespace.
	historyServer = "http://muster-spark-history." + namespace + ":18080"

	// operatorsConfig configures the history server and Ingresses as the chart does.
	operatorsConfig = `apiVersion: config.muster.sh/v1alpha1
kind: OperatorsConfiguration
spark: {historyServer: "` + historyServer + `", ingress: ` + ingressConfig + `}
`

	// events is the claim of the volume for event logs. The drivers and the history server both mount it.
	events       = "spark-events"
	eventsFolder = "/var/log/spark-events"
)

// deployHistoryServer deploys the chart's history server with additional values, and returns a function that removes
// it.
func (s *scenario) deployHistoryServer(values map[string]any) (remove func()) {
	s.Helper()
	all := map[string]any{
		"enabled": true, "image": s.spark.Dist.ImageName, "pullPolicy": "Never", "memory": heap,
		"resources": map[string]any{"requests": map[string]any{"memory": podMemory}},
		"sparkConf": map[string]string{"spark.history.fs.update.interval": "1s"},
	}
	maps.Copy(all, values)
	text, err := json.Marshal(all)
	s.must(err)
	rendered, err := exec.CommandContext(s.ctx, s.helm, "template", "muster", "../../../charts/muster", "--namespace", namespace,
		"--show-only", "templates/spark-history.yaml", "--set-json", `image.repository="nobody/asks"`, "--set-json", "historyServer="+string(text)).Output()
	s.must(err)
	objects, err := testcluster.Objects(string(rendered), "ConfigMap", "Service", "Deployment")
	s.must(err)
	s.must(s.Apply(s.ctx, objects...))
	return func() {
		s.Helper()
		for _, object := range objects {
			s.must(s.SparkClient(s.T).Delete(s.ctx, object))
		}
	}
}

// claimEvents creates a claim for a volume that all nodes can write to, like a network volume.
func (s *scenario) claimEvents() {
	s.Helper()
	path := filepath.Join(s.shared, events)
	s.must(os.Mkdir(path, 0o777))
	s.must(os.Chmod(path, 0o777)) // regardless of the umask
	size := corev1.ResourceList{corev1.ResourceStorage: resource.MustParse("1Gi")}
	_, err := s.Client().CoreV1().PersistentVolumes().Create(s.ctx, &corev1.PersistentVolume{
		ObjectMeta: metav1.ObjectMeta{Name: events},
		Spec: corev1.PersistentVolumeSpec{
			Capacity: size, AccessModes: []corev1.PersistentVolumeAccessMode{corev1.ReadWriteMany},
			PersistentVolumeSource: corev1.PersistentVolumeSource{HostPath: &corev1.HostPathVolumeSource{Path: path}},
			ClaimRef:               &corev1.ObjectReference{Namespace: namespace, Name: events},
		},
	}, metav1.CreateOptions{})
	s.must(err)
	_, err = s.Client().CoreV1().PersistentVolumeClaims(namespace).Create(s.ctx, &corev1.PersistentVolumeClaim{
		ObjectMeta: metav1.ObjectMeta{Name: events},
		Spec: corev1.PersistentVolumeClaimSpec{
			AccessModes: []corev1.PersistentVolumeAccessMode{corev1.ReadWriteMany}, StorageClassName: new(""), VolumeName: events,
			Resources: corev1.VolumeResourceRequirements{Requests: size},
		},
	}, metav1.CreateOptions{})
	s.must(err)
}

// enableEventLog configures an application to write its events to the volume.
func enableEventLog(app *v1beta2.SparkApplication) {
	app.Spec.SparkConf["spark.eventLog.enabled"] = "true"
	app.Spec.SparkConf["spark.eventLog.dir"] = "file:" + eventsFolder
	app.Spec.Volumes = []corev1.Volume{{Name: "events", VolumeSource: corev1.VolumeSource{
		PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: events},
	}}}
	app.Spec.Driver.VolumeMounts = []corev1.VolumeMount{{Name: "events", MountPath: eventsFolder}}
}

// requireHistory checks that a finished application links to its page in the history server, and that the CLI prints
// the link.
func (s *scenario) requireHistory(app *v1beta2.SparkApplication) {
	s.Helper()
	id := app.Status.SparkApplicationID
	link := historyServer + "/history/" + id + "/"
	if got := app.Status.DriverInfo.WebUIAddress; got != link {
		s.Errorf("the application's link is %s, want %s", got, link)
	}
	if err := s.muster(s.ctx, s.Output(), "ui", app.Name); err == nil || !strings.Contains(err.Error(), link) {
		s.Errorf("muster ui returns %v, want it to name %s", err, link)
	}
	reader := s.pod("reader", "python3", s.inPods("ask.py"),
		historyServer+"/api/v1/applications/"+id, `"completed" : true`,
		app.Status.DriverInfo.WebUIAddress, app.Name+" - Spark Jobs")
	mount(reader, s.shared, sharedMountPath)
	s.end(s.create(reader))
}
