package chart_test

import (
	"strings"
	"testing"
)

func TestQueuePolicyIsOptionalAndNamesEveryScheduler(t *testing.T) {
	if out, err := helm(t, image); err != nil || strings.Contains(string(out), "muster-queues-pods") {
		t.Errorf("the policy is rendered by default, or rendering fails: %v", err)
	}
	if _, err := helm(t, image, "enforceQueues=true"); err == nil || !strings.Contains(err.Error(), "config.queues.bindNamespaces=true") {
		t.Errorf("without bound namespaces the error is %v", err)
	}
	out, err := helm(t, image, "enforceQueues=true", "replaceVolcano=true", `schedulerName="batch"`,
		`config={"queues":{"bindNamespaces":true},"additionalSchedulerNames":["old"]}`)
	if want := `expression: '["batch","old","volcano"]'`; err != nil || !strings.Contains(string(out), want) {
		t.Errorf("the policy lacks %s: %v", want, err)
	}
}
