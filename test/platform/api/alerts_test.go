package api

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"

	config "muster.sh/muster/api/config/v1alpha1"
	"muster.sh/muster/cli"
	"muster.sh/muster/internal/dev/localcluster"
	"muster.sh/muster/internal/dev/mailbox"
	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/test/testcluster"
)

// alerting is a cluster with one real node, the stack for metrics and alerts, a mail server and a WeCom robot.
type alerting struct {
	*fixture
	mail  *mailbox.SMTP
	robot *mailbox.WeCom
}

func TestAnAlertFiresAndResolvesOnARealNode(t *testing.T) {
	slowtest.Skip(t)
	a := startAlerting(t)
	a.muster("a", "service deploy shop --image "+localcluster.ShellImageName+" --cpu 100m --memory 64Mi -- sleep 3600")
	a.await("the pod's metrics", func() bool { return strings.Contains(a.tryMuster("a", "top shop -o json"), `"peak"`) })
	const rule = "alert create memory --metric memory --above 50% --for 10s --to ann@example.com,bob --channel mail,wecom"
	a.muster("a", rule+" --target shop")
	a.muster("b", rule) // This rule selects all workloads, but only in its own namespace.
	a.awaitState("a", "OK")

	a.inShop("dd if=/dev/zero of=/dev/shm/cache bs=1M count=45")
	a.awaitMessages("Firing")
	a.awaitState("a", "Firing")
	a.awaitState("b", "NoData")

	// Each outage lasts until the rule has noticed it, and the alert must be the same afterward.
	for _, name := range []string{localcluster.MetricsStoreComponent, localcluster.VMAlertComponent, localcluster.AlertmanagerComponent} {
		a.must(a.Kill(name))
		a.awaitState("a", "Unavailable")
		a.must(a.Start(a.ctx, name))
		a.awaitState("a", "Firing")
	}
	// The condition ends while the operators are down.
	a.must(a.Kill(localcluster.OperatorsComponent))
	a.inShop("rm /dev/shm/cache")
	a.must(a.Start(a.ctx, localcluster.OperatorsComponent))
	a.awaitMessages("Firing", "Resolved")
	a.awaitState("a", "OK")

	// The condition starts while Alertmanager is down.
	a.must(a.Kill(localcluster.AlertmanagerComponent))
	a.inShop("dd if=/dev/zero of=/dev/shm/cache bs=1M count=45")
	a.awaitState("a", "Unavailable")
	a.must(a.Start(a.ctx, localcluster.AlertmanagerComponent))
	a.awaitMessages("Firing", "Resolved", "Firing")

	if preview := a.muster("a", "alert preview memory"); !strings.Contains(preview, "fired") {
		t.Errorf("the preview is %q", preview)
	}
}

func startAlerting(t *testing.T) *alerting {
	t.Helper()
	ctx := testcluster.Within(t, 30*time.Minute)
	a := &alerting{mail: mailbox.StartSMTP(t, mailbox.Options{}), robot: mailbox.StartWeCom(t, mailbox.Options{})}
	urlFile := filepath.Join(t.TempDir(), "wecom")
	if err := os.WriteFile(urlFile, []byte(a.robot.URL), 0o600); err != nil {
		t.Fatal(err)
	}
	c := testcluster.StartReal(ctx, t, testcluster.RealSpec{Nodes: 1, API: true, Operators: true, Metrics: &localcluster.MetricsSpec{
		Alerts: config.Alerts{MailDomains: []string{"example.com"}, Channels: []config.AlertChannel{
			{Name: "mail", SMTP: &config.AlertSMTP{Server: a.mail.Address, From: "muster@example.com", TLS: "None"}},
			{Name: "wecom", WeCom: &config.AlertEndpoint{URLFile: urlFile}},
		}},
	}})
	a.fixture = &fixture{T: t, Cluster: c, ctx: ctx, tokens: map[string]string{}, replicas: []string{c.APIURL()}}
	image, err := localcluster.ShellImage(ctx)
	a.must(err)
	a.must(c.LoadImage(ctx, image))
	a.tenant("a", "edit")
	a.tenant("b", "edit")
	return a
}

func (a *alerting) must(err error) {
	a.Helper()
	if err != nil {
		a.Fatal(err)
	}
}

func (a *alerting) run(tenant, line string) (string, error) {
	var out strings.Builder
	muster := cli.NewRoot("muster")
	muster.SetArgs(append([]string{"--server", a.replicas[0], "--token", a.tokens[tenant], "--namespace", tenant}, strings.Fields(line)...))
	muster.SetOut(&out)
	muster.SetErr(&out)
	err := muster.ExecuteContext(a.ctx)
	return out.String(), err
}

func (a *alerting) muster(tenant, line string) string {
	a.Helper()
	out, err := a.run(tenant, line)
	if err != nil {
		a.Fatalf("muster %s: %v\n%s", line, err, out)
	}
	return out
}

func (a *alerting) tryMuster(tenant, line string) string {
	out, err := a.run(tenant, line)
	return fmt.Sprint(out, err)
}

func (a *alerting) inShop(command string) {
	a.Helper()
	local, err := a.Command(localcluster.DefaultScheduler().Name) // The binary muster-local also contains kubectl.
	a.must(err)
	args := append([]string{"kubectl", "--kubeconfig", a.Kubeconfig()}, strings.Fields("-n a exec deployment/shop -- "+command)...)
	if out, err := exec.CommandContext(a.ctx, local[0], args...).CombinedOutput(); err != nil {
		a.Fatalf("%s: %v: %s", command, err, out)
	}
}

func (a *alerting) await(what string, holds func() bool) {
	a.Helper()
	a.Log(time.Now().Format(time.TimeOnly), "waiting for", what)
	if err := wait.PollUntilContextTimeout(a.ctx, time.Second, 5*time.Minute, true, func(context.Context) (bool, error) {
		return holds(), nil
	}); err != nil {
		a.Fatalf("wait for %s: %v\n%s", what, err, a.tryMuster("a", "alert status memory"))
	}
}

func (a *alerting) awaitState(tenant, state string) {
	a.Helper()
	a.await("the state "+state, func() bool { return strings.Contains(a.muster(tenant, "alert list"), " "+state+" ") })
}

var messageID = regexp.MustCompile(`(?m)^ID: (\S+)`)

// awaitMessages waits until both channels have as many messages as there are types, and requires exactly those types,
// with the same IDs in both channels.
func (a *alerting) awaitMessages(types ...string) {
	a.Helper()
	a.await(fmt.Sprint("the messages ", types), func() bool {
		return len(a.mail.Received(a.T)) >= len(types) && len(a.robot.Received()) >= len(types)
	})
	mails, posts := a.mail.Received(a.T), a.robot.Received()
	if len(mails) != len(types) || len(posts) != len(types) {
		a.Fatalf("want %v, got the mails %+v and the WeCom messages %+v", types, mails, posts)
	}
	var ids []string
	for i, kind := range types {
		subject, id := "["+kind+"] a/memory: service/shop", messageID.FindString(mails[i].Text)
		if mails[i].Subject != subject || mails[i].To[0].Address != "ann@example.com" || id == "" || slices.Contains(ids, id) ||
			!strings.Contains(mails[i].Text, a.APIURL()+"/console/services/a.shop") {
			a.Errorf("want %s with a link and a new ID, got %+v", subject, mails[i])
		}
		if !strings.HasPrefix(posts[i].Content, subject) || messageID.FindString(posts[i].Content) != id ||
			!slices.Equal(posts[i].Mentioned, []string{"bob"}) {
			a.Errorf("want %s with %s, got %+v", subject, id, posts[i])
		}
		ids = append(ids, id)
	}
}
