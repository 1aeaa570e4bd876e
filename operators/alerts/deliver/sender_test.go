package deliver

import (
	"bufio"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/util/cert"

	config "muster.sh/muster/api/config/v1alpha1"
	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/dev/mailbox"
)

func newSender(t *testing.T, channels ...config.AlertChannel) *Sender {
	t.Helper()
	s, err := New(&config.Alerts{Channels: channels, MailDomains: []string{"example.com", "*.corp.example"}, ConsoleURL: "https://muster.example.com/"})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func send(t *testing.T, s *Sender, channel, recipient string, m *Message) error {
	return s.Send(t.Context(), &v1alpha1.AlertDelivery{Channel: channel, Recipient: recipient}, m)
}

func file(t *testing.T, content string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func endpoint(t *testing.T, url string) *config.AlertEndpoint {
	return &config.AlertEndpoint{URLFile: file(t, url+"\r\n")}
}

// respond starts a server with a fixed response. The channel receives the requests' IDs and bodies.
func respond(t *testing.T, status int, body string) (url string, requests chan [2]string) {
	requests = make(chan [2]string, 10)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		content, _ := io.ReadAll(r.Body)
		requests <- [2]string{r.Header.Get("Webhook-Id"), string(content)}
		w.Header().Set("Location", "/moved")
		w.WriteHeader(status)
		fmt.Fprint(w, body)
	}))
	t.Cleanup(server.Close)
	return server.URL, requests
}

func firing() *Message {
	at := time.Date(2030, 1, 2, 3, 4, 5, 0, time.UTC)
	return &Message{
		ID: "4f1c2a9be07d3a55", Type: v1alpha1.NotificationFiring, Time: at, Namespace: "team", Rule: "etl-memory",
		Condition: "average memory use above 50% for 5m", Description: "Call the data team.", Recipients: []string{"ann@example.com", "bob"},
		Alerts: []Alert{{
			Alert: v1alpha1.Alert{Workload: "spark/etl", UID: "0d5e6c1a", Since: metav1.NewTime(at), Value: "62%"}, Pods: []Pod{{"etl-driver", "62%"}},
		}},
	}
}

const firingText = `[Firing] team/etl-memory: spark/etl
Condition: average memory use above 50% for 5m

spark/etl: 62% (alert started 2030-01-02 03:04:05 UTC)
https://muster.example.com/console/jobs/0d5e6c1a
  etl-driver: 62%

Description: Call the data team.

To silence this rule: muster alert silence etl-memory -n team --for 2h
ID: 4f1c2a9be07d3a55`

func TestOneFailingDestinationDoesNotAffectTheOthers(t *testing.T) {
	server := mailbox.StartSMTP(t, mailbox.Options{})
	url, _ := respond(t, http.StatusInternalServerError, "")
	s := newSender(t,
		config.AlertChannel{Name: "mail", SMTP: &config.AlertSMTP{Server: server.Address, From: "Muster <muster@example.com>", TLS: "None"}},
		config.AlertChannel{Name: "pager", Webhook: endpoint(t, url)})
	deliveries, err := s.Destinations("team", []string{"ann@example.com", "unknown@example.com", "cy@example.com"}, []string{"mail", "pager"})
	if err != nil || len(deliveries) != 4 {
		t.Fatal(deliveries, err)
	}
	for i, want := range []string{"<nil>", "550", "<nil>", "status 500"} {
		if err := s.Send(t.Context(), &deliveries[i], firing()); !strings.Contains(fmt.Sprint(err), want) || IsPermanent(err) != (i == 1) {
			t.Errorf("%+v: got %v, permanent: %t", deliveries[i], err, IsPermanent(err))
		}
	}
	var recipients []string
	for _, m := range server.Received(t) {
		recipients = append(recipients, m.To[0].Address)
		if m.MessageID != "4f1c2a9be07d3a55@example.com" || m.Subject != "[Firing] team/etl-memory: spark/etl" || m.Text != firingText+"\n" {
			t.Errorf("got %+v", m)
		}
	}
	if slices.Sort(recipients); !slices.Equal(recipients, []string{"ann@example.com", "cy@example.com"}) {
		t.Errorf("got mail for %v", recipients)
	}

	hostile := firing()
	hostile.Alerts[0].Workload = "内存\r\nBcc: eve@evil.example"
	hostile.Description = "内存\r\n.\r\nRCPT TO:<eve@evil.example>\u202e"
	if err := send(t, s, "mail", "ann@example.com", hostile); err != nil {
		t.Fatal(err)
	}
	if m := server.Received(t)[2]; len(m.To) != 1 || len(m.Bcc) != 0 || !strings.HasSuffix(m.Subject, ": 内存 Bcc: eve@evil.example") ||
		!strings.Contains(m.Text, "Description: 内存\n  .\n  RCPT TO:<eve@evil.example>\n") {
		t.Errorf("got %+v", m)
	}
}

func TestMailWithTLSAndAPassword(t *testing.T) {
	certificate, key, err := cert.GenerateSelfSignedCertKey("127.0.0.1", nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	authority, password := file(t, string(certificate)), file(t, "sesame\n")
	flags := []string{"--smtp-tls-cert=" + authority, "--smtp-tls-key=" + file(t, string(key)), "--smtp-auth-file=" + file(t, "muster:sesame")}
	startTLS := mailbox.StartSMTP(t, mailbox.Options{}, append(flags, "--smtp-require-starttls")...).Address
	implicit := mailbox.StartSMTP(t, mailbox.Options{}, append(flags, "--smtp-require-tls")...).Address
	plain := mailbox.StartSMTP(t, mailbox.Options{}).Address
	for _, c := range []struct{ server, tls, authority, password, want string }{
		{startTLS, "", authority, password, "<nil>"},
		{implicit, "Implicit", authority, password, "<nil>"},
		{startTLS, "", "", password, "unknown authority"},
		{startTLS, "", authority, file(t, "sesame2"), "535"},
		{startTLS, "", authority, "/missing", "cannot read the channel's password"},
		{plain, "", authority, password, "does not support STARTTLS"},
	} {
		s := newSender(t, config.AlertChannel{Name: "mail", SMTP: &config.AlertSMTP{
			Server: c.server, From: "muster@example.com", TLS: c.tls, CAFile: c.authority, Username: "muster", PasswordFile: c.password,
		}})
		// An administrator can correct each of these errors, so they are not permanent.
		err := send(t, s, "mail", "ann@example.com", firing())
		if text := fmt.Sprint(err); !strings.Contains(text, c.want) || strings.Contains(text, "sesame") || IsPermanent(err) {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}

func TestLargeMessagesFitWeCom(t *testing.T) {
	robot := mailbox.StartWeCom(t, mailbox.Options{})
	s := newSender(t, config.AlertChannel{Name: "wecom", WeCom: endpoint(t, robot.URL)})
	m := firing()
	m.Description, m.Alerts[0].Pods = strings.Repeat("内存使用率过高，", 250), nil
	for i := range 200 {
		m.Alerts[0].Pods = append(m.Alerts[0].Pods, Pod{fmt.Sprint(strings.Repeat("p", 200), i), "62%"})
	}
	for i, workloads := range []int{1, 300} {
		m.Alerts = slices.Repeat(m.Alerts[:1], workloads)
		if err := send(t, s, "wecom", "", m); err != nil {
			t.Fatal(err)
		}
		got := robot.Received()[i].Content
		shown := strings.Count(got, "spark/etl: 62%")
		wanted := []string{"/console/jobs/0d5e6c1a", "内存使用率过高", "ID: " + m.ID, fmt.Sprintf("Pods not shown: %d\n", 200-strings.Count(got, "\n  ppp"))}
		if workloads > 1 {
			wanted = append(wanted, fmt.Sprintf("Workloads not shown: %d\n", workloads-shown))
		}
		for _, want := range wanted {
			if shown == 0 || !strings.Contains(got, want) || strings.Contains(got, "\ufffd") {
				t.Errorf("want %q in:\n%s", want, got)
			}
		}
	}
	for len(robot.Received()) < 20 {
		if err := send(t, s, "wecom", "", m); err != nil {
			t.Fatal(err)
		}
	}
	if err := send(t, s, "wecom", "", m); err == nil || IsPermanent(err) || !strings.Contains(err.Error(), "rate limit") {
		t.Errorf("got %v, want a temporary error", err)
	}
}

func TestTenantTextIsNotMarkup(t *testing.T) {
	robot := mailbox.StartWeCom(t, mailbox.Options{})
	url, requests := respond(t, http.StatusOK, "ok")
	s := newSender(t, config.AlertChannel{Name: "wecom", WeCom: endpoint(t, robot.URL)}, config.AlertChannel{Name: "slack", Slack: endpoint(t, url)})
	m := firing()
	m.Description, m.Recipients = `<!channel> <@all> @all <a href="https://evil.example">x</a> <https://evil.example|x>`, append(m.Recipients, "@all")
	if err := cmp.Or(send(t, s, "wecom", "", m), send(t, s, "slack", "", m)); err != nil {
		t.Fatal(err)
	}
	if got := robot.Received()[0]; strings.Contains(got.Content, "<") || strings.Contains(got.Content, "@all") || !slices.Equal(got.Mentioned, []string{"bob"}) {
		t.Errorf("WeCom got %+v", got)
	}
	slack := struct {
		Text   string
		Mrkdwn bool
	}{Mrkdwn: true}
	if err := json.Unmarshal([]byte((<-requests)[1]), &slack); err != nil || slack.Mrkdwn || strings.ContainsAny(slack.Text, "<>") ||
		!strings.Contains(slack.Text, "&lt;!channel&gt;") || !strings.HasSuffix(slack.Text, m.ID) {
		t.Errorf("Slack got %+v, %v", slack, err)
	}
}

func TestWebhookThroughAProxyMatchesTheManual(t *testing.T) {
	proxy, requests := respond(t, http.StatusNoContent, "")
	hook := endpoint(t, "http://127.0.0.1:1/hook")
	hook.ProxyURL = proxy
	if err := send(t, newSender(t, config.AlertChannel{Name: "pager", Webhook: hook}), "pager", "", firing()); err != nil {
		t.Fatal(err)
	}
	manual, err := os.ReadFile("../../../docs/admin/alerts.md")
	if err != nil {
		t.Fatal(err)
	}
	_, example, _ := strings.Cut(string(manual), "```json\n")
	var got, want map[string]any
	request := <-requests
	if err := cmp.Or(json.NewDecoder(strings.NewReader(example)).Decode(&want), json.Unmarshal([]byte(request[1]), &got)); err != nil {
		t.Fatal(err)
	}
	if want["text"] = firingText; fmt.Sprint(got) != fmt.Sprint(want) || request[0] != firing().ID {
		t.Errorf("got the ID %s and\n%v\nwant\n%v", request[0], got, want)
	}
}

func TestWebhookHasTheCauseOfAFailedJob(t *testing.T) {
	m := firing()
	m.Alerts[0].Cause = "OOMKilled"
	if body, err := json.Marshal(webhookBody(&linkedMessage{Message: m})); err != nil || !strings.Contains(string(body), `"cause":"OOMKilled"`) {
		t.Errorf("got %s, %v", body, err)
	}
}

func TestErrorsNameTheCauseButNotTheURL(t *testing.T) {
	const secret = "/services/s3cret?key=s3cret"
	fixed := func(status int, body string) string {
		url, _ := respond(t, status, body)
		return url + secret
	}
	stopped := httptest.NewServer(nil)
	untrusted := httptest.NewTLSServer(nil)
	defer untrusted.Close()
	echo := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		conn, _, _ := http.NewResponseController(w).Hijack()
		fmt.Fprintf(conn, "POST %s HTTP/1.1\r\n\r\n", r.RequestURI)
		_ = conn.Close()
	}))
	defer echo.Close()
	stopped.Close()
	for _, c := range []struct {
		channel, url, want string
		permanent          bool
	}{
		{"slack", stopped.URL + secret, "cannot reach the server: connection refused", false},
		{"wecom", stopped.URL + secret, "cannot reach the server: connection refused", false},
		{"pager", untrusted.URL + secret, "unknown authority", false},
		{"pager", echo.URL + secret, "without a valid HTTP response", false},
		{"pager", "http://127.0.0.1:s3cret/%", "does not contain an http or https URL", false},
		{"pager", fixed(404, "Cannot POST "+secret), "status 404", true},
		{"pager", fixed(307, ""), "status 307", true},
		{"slack", fixed(410, "channel_is_archived"), "status 410 (channel_is_archived)", true},
		{"slack", fixed(429, secret), "status 429", false},
		{"wecom", fixed(200, `{"errcode": 93000, "errmsg": "`+secret+`"}`), "the robot does not exist", true},
		{"wecom", fixed(200, `{"errcode": 40058}`), "error 40058", true},
		{"wecom", fixed(200, `{}`), "not from WeCom", false},
	} {
		to := endpoint(t, c.url)
		s := newSender(t, config.AlertChannel{Name: "slack", Slack: to}, config.AlertChannel{Name: "wecom", WeCom: to}, config.AlertChannel{Name: "pager", Webhook: to})
		err := send(t, s, c.channel, "", firing())
		if text := fmt.Sprint(err); !strings.Contains(text, c.want) || strings.Contains(text, "s3cret") || strings.Contains(text, "127.0.0.1") || IsPermanent(err) != c.permanent {
			t.Errorf("%+v: got %v, permanent: %t", c, err, IsPermanent(err))
		}
	}
}

func TestEachKindLinksToItsPage(t *testing.T) {
	for workload, want := range map[string]string{
		"service/a": "/services/team.a", "vm/a": "/vms/team.a", "notebook/a": "/notebooks/team.a", "job/a": "/jobs/u",
	} {
		m := &linkedMessage{&Message{Namespace: "team", Alerts: []Alert{{Alert: v1alpha1.Alert{Workload: workload, UID: "u"}}}}, "/console"}
		if got := m.text(mailLimit, unescaped); !strings.Contains(got, "\n/console"+want+"\n") {
			t.Errorf("want %s in:\n%s", want, got)
		}
		if m.consoleURL = ""; !strings.Contains(m.text(mailLimit, unescaped), "muster status "+workload+" -n team") {
			t.Errorf("without a console, the message for %s has no command", workload)
		}
	}
}

func TestTheMailGreetingHasTheSendersDomain(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	greeting := make(chan string, 1)
	go func() {
		defer close(greeting)
		if conn, err := listener.Accept(); err == nil {
			defer conn.Close()
			fmt.Fprint(conn, "220 relay\r\n")
			line, _ := bufio.NewReader(conn).ReadString('\n')
			greeting <- line
		}
	}()
	s := newSender(t, config.AlertChannel{Name: "mail", SMTP: &config.AlertSMTP{Server: listener.Addr().String(), From: "Muster <a@corp.example>"}})
	if err, got := send(t, s, "mail", "ann@example.com", firing()), <-greeting; got != "EHLO corp.example\r\n" {
		t.Errorf("the greeting is %q: %v", got, err)
	}
}
