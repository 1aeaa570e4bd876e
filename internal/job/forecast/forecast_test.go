package forecast

import (
	"testing"

	batchv1 "k8s.io/api/batch/v1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/jobview"
)

func TestTheQuestionHasTheTimeLimitOfAJob(t *testing.T) {
	for want, deadline := range map[string]*int64{"1h": nil, "600": new(int64(600))} {
		job := &batchv1.Job{Spec: batchv1.JobSpec{ActiveDeadlineSeconds: deadline}}
		job.Annotations = map[string]string{v1alpha1.TimeLimitAnnotation: "1h"}
		job.Spec.Template.Annotations = map[string]string{v1alpha1.GangMembersAnnotation: "1"}
		q, err := Question(new(jobview.BatchJob.Of(job)), nil)
		if err != nil || q.Members[0].Template.Annotations[v1alpha1.TimeLimitAnnotation] != want {
			t.Errorf("got %+v and %v, want the limit %s", q, err, want)
		}
	}
}
