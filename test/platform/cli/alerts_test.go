package cli

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"muster.sh/muster/internal/dev/mailbox"
)

// alertChannels starts a WeCom robot and a failing webhook, and returns the operators' configuration for them.
func alertChannels(t *testing.T) (config string, robot *mailbox.WeCom) {
	robot, pager, dir := mailbox.StartWeCom(t, mailbox.Options{}), httptest.NewServer(http.NotFoundHandler()), t.TempDir()
	t.Cleanup(pager.Close)
	for name, url := range map[string]string{"wecom": robot.URL, "pager": pager.URL + "/" + password} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(url), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return fmt.Sprintf(`apiVersion: config.muster.sh/v1alpha1
kind: OperatorsConfiguration
spark: {progress: {interval: 0s}}
notebooks: {activityInterval: 0s}
alerts:
  channels:
  - {name: wecom, default: true, wecom: {urlFile: %[1]s/wecom}}
  - {name: pager, namespaces: [carl], webhook: {urlFile: %[1]s/pager}}
`, dir), robot
}

// managesAlertRules manages rules with a kubeconfig, and as a tenant with the edit role. The cluster has no metrics store.
func (s *fixture) managesAlertRules(robot *mailbox.WeCom) {
	owner, other := s.addTenant("carl"), s.addTenant("dora")
	s.usesAlertCommands(robot)
	s.logIn(owner)
	s.usesAlertCommands(robot)

	s.responds(owner, "POST /v1/alerts", `{"name": "a", "metric": "memory", "threshold": "lots"}`, http.StatusUnprocessableEntity, `"location":"body.threshold"`)
	s.responds(owner, "POST /v1/alerts", `{"name": "a", "metric": "vmDown", "channels": ["sms"]}`, http.StatusUnprocessableEntity, `"location":"body.channels"`)
	s.responds(owner, "POST /v1/alerts", `{"name": "a", "metric": "vmDown"}`, http.StatusCreated, `"warnings":["the rule is Unavailable`)
	s.responds(owner, "POST /v1/alerts/carl.a:silence", `{"for": "soon"}`, http.StatusUnprocessableEntity, `"location":"body.for"`)
	s.responds(owner, "GET /v1/alerts?workload=vm/any", "", http.StatusOK, `"id":"carl.a"`)
	s.responds(owner, "GET /v1/alerts?workload=service/any", "", http.StatusOK, `"items":[]`)
	s.responds(owner, "GET /v1/alerts?workload=any", "", http.StatusUnprocessableEntity, `"location":"query.workload"`)

	s.logIn(other)
	for _, line := range []string{"list", "status a", "silence a", "test a", "delete a", "create b --metric vmDown"} {
		s.fails("the namespace is another tenant's", "forbidden", strings.Fields("alert -n carl "+line)...)
	}
	s.fails("the channel is another tenant's", "the available channels are wecom", "alert", "create", "b", "--metric", "vmDown", "--channel", "pager")
	s.signsOut()
}

func (s *fixture) usesAlertCommands(robot *mailbox.WeCom) {
	s.Helper()
	alert := func(line string) []string { return strings.Fields("alert -n carl " + line) }
	const create = "create hot --target service/shop --metric memory --above 50% --for 5m --to bob"
	for mistake, want := range map[string]string{
		"--above 50": "--above: ", "--for 1M": "--for: ", "--metric mem": "--metric: ", "--target shop": "such as service/shop",
		"--selector a=b": "--selector: ", "--to @all": "--to: ", "--to " + strings.Repeat("a", 255): "--to: ",
		"--channel sms": `--channel: Invalid value: "sms": the available channels are wecom, pager`,
	} {
		s.fails(mistake, want, alert(create+" "+mistake)...)
	}
	s.requireOutput("threshold: 50%", alert(create+" --dry-run")...)
	s.requireOutput(`"items": []`, alert("list -o json")...)
	s.requireOutput("alert rule hot created: service/shop: average memory use above 50% for 5m", alert(create)...)
	s.fails("the name is taken", "already exists", alert(create)...)
	s.requireOutput("Unavailable", alert("list")...)

	s.requireOutput("average memory use below 1 GiB for 5m", alert("change hot --below 1Gi")...)
	s.fails("the channel is unknown", "--channel: ", alert("change hot --above 9% --channel sms")...)
	s.requireOutput("below 1 GiB", alert("status hot")...)
	s.requireOutput("is silenced until", alert("silence hot --for 1d")...)
	s.requireOutput("silenced until", alert("list")...)

	before := len(robot.Received())
	s.requireOutput("Sent", alert("test hot")...)
	if got := robot.Received()[before:]; len(got) != 1 || !strings.HasPrefix(got[0].Content, "[Test] carl/hot") || !slices.Equal(got[0].Mentioned, []string{"bob"}) {
		s.Errorf("WeCom got %+v, want one test that mentions bob", got)
	}
	s.requireOutput("changed", alert("change hot --channel wecom,pager --to=")...)
	s.fails("the webhook fails", "did not reach 1 of 2 destinations", alert("test hot")...)
	s.requireOutput("Failed: the server returned status 404", alert("status hot")...)
	s.requireOutput("is no longer silenced", alert("unsilence hot")...)
	if out, err := s.muster(alert("status hot -o yaml")); err != nil || strings.Contains(out, "silencedUntil") || strings.Contains(out, "recipients") || strings.Contains(out, password) {
		s.Errorf("got %v and the rule\n%s", err, out)
	}
	s.fails("one rule is missing", "there is no alert rule cold", alert("delete cold hot")...)
	s.requireOutput(`"items": []`, alert("list -o json")...)
}
