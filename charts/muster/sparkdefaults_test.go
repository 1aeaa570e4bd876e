package chart_test

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
)

func TestATeamGetsEventLogsWithItsOwnHistoryServer(t *testing.T) {
	values := []string{
		`historyServer.enabled=true`, `historyServer.image="spark:4.3.0"`, `historyServer.namespaces=["a"]`, `historyServer.logDirectory="s3a://events-NAMESPACE/"`,
		`operators.sparkDefaults={"spark.x":10000000}`, `operators.sparkDefaultsByNamespace={"a":{"spark.y":"\\d"}}`,
	}
	r := renderPart(t, "spark-history", values...)
	peers := r.policy.Spec.Ingress[0].From
	if !strings.Contains(r.settings.Data["spark.properties"], "=s3a://events-a/") || r.service.Spec.Selector["muster.sh/history-of"] != "a" ||
		len(peers) != 1 || peers[0].NamespaceSelector.MatchLabels[corev1.LabelMetadataName] != "a" {
		t.Errorf("the server has the settings %v, the Service %+v and the peers %v", r.settings.Data, r.service, peers)
	}
	all, err := helm(t, append(values, image)...)
	for _, want := range []string{
		"\n  spark-defaults.conf: |\n    spark.x=10000000\n", "spark-history-NAMESPACE.",
		"\n  a.spark-defaults.conf: |\n    spark.eventLog.dir=s3a://events-a/\n    spark.eventLog.enabled=true\n    spark.y=\\\\d\n",
	} {
		if err != nil || !strings.Contains(string(all), want) {
			t.Errorf("the chart lacks %q; error: %v", want, err)
		}
	}
}
