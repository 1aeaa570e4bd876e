package jobview

import (
	"encoding/json"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/yaml"
)

func TestASubmissionCopiesTheQueueAndTheFlavorsToEachPodTemplate(t *testing.T) {
	const pod = "template: {spec: {containers: [{name: main}]}}"
	for k, c := range map[*Kind]struct {
		spec      string
		templates int
	}{
		BatchJob: {"{" + pod + "}", 1},
		Schedule: {"{schedule: '@daily', jobTemplate: {spec: {" + pod + "}}}", 1},
		JobSet:   {"{replicatedJobs: [{name: a, template: {spec: {" + pod + "}}}]}", 1},
		Ray:      {"{rayClusterSpec: {headGroupSpec: {" + pod + "}, workerGroupSpecs: [{replicas: 1, " + pod + "}]}}", 2},
	} {
		o := &unstructured.Unstructured{}
		manifest := "{metadata: {labels: {muster.sh/queue: nlp}, annotations: {muster.sh/flavors: h100}}, spec: " + c.spec + "}"
		if err := yaml.Unmarshal([]byte(manifest), &o.Object); err != nil {
			t.Fatal(err)
		}
		if note := k.Stored(o).note; !strings.Contains(note, "does not read muster.sh/flavors") {
			t.Errorf("%s from kubectl has the note %q", k.API, note)
		}
		if err := k.Complete(o, "muster"); err != nil {
			t.Fatal(err)
		}
		spec, _ := json.Marshal(o.Object["spec"])
		job := k.Stored(o)
		if job.note != "" || job.Queue != "nlp" || strings.Count(string(spec), `"h100"`) != c.templates || strings.Count(string(spec), `"nlp"`) != c.templates {
			t.Errorf("%s: got the note %q, the queue %q and the spec %s", k.API, job.note, job.Queue, spec)
		}
	}
}
