package deliver

import (
	"errors"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/util/validation/field"

	config "muster.sh/muster/api/config/v1alpha1"
)

func TestDestinations(t *testing.T) {
	smtp, endpoint := &config.AlertSMTP{Server: "127.0.0.1:25", From: "muster@example.com"}, &config.AlertEndpoint{}
	s := newSender(t,
		config.AlertChannel{Name: "mail", Default: true, SMTP: smtp, Namespaces: []string{"team", "shop"}},
		config.AlertChannel{Name: "wecom", WeCom: endpoint},
		config.AlertChannel{Name: "slack", Default: true, Slack: endpoint, Namespaces: []string{"shop"}},
		config.AlertChannel{Name: "pager", Webhook: endpoint, Namespaces: []string{"shop"}},
	)
	for _, c := range []struct{ namespace, recipients, channels, want string }{
		{"team", "ann@example.com Ann@EXAMPLE.com b+x@a.corp.example", "", "mail:ann@example.com mail:b+x@a.corp.example"},
		{"team", "ann@example.com bob", "wecom mail", "mail:ann@example.com wecom:"},
		{"team", "", "wecom", "wecom:"},
		{"shop", "", "", "slack:"},
		{"shop", "bob", "pager", "pager:"},
		{"", "root@elsewhere.example", "mail", "mail:root@elsewhere.example"},

		{"team", "", "", "spec.recipients: Required value: the channel mail sends mail, so it needs a mail address"},
		{"team", "bob", "mail wecom", "spec.recipients: Required value: the channel mail sends mail, so it needs a mail address"},
		{"team", "ann@example.com", "wecom", `spec.recipients: Invalid value: "ann@example.com": none of the rule's channels sends mail; add one of these channels: mail`},
		{"team", "bob", "", `spec.recipients: Invalid value: "bob": this is not a mail address, and none of the rule's channels mentions WeCom users; add one of these channels: wecom`},
		{"team", "@all", "wecom", `spec.recipients: Invalid value: "@all": ` + recipientHint},
		{"team", "ann@example.org", "", `spec.recipients: Invalid value: "ann@example.org": the allowed mail domains are example.com, *.corp.example`},
		{"team", "", "pager", `spec.channels: Invalid value: "pager": the available channels are mail, wecom`},
		{"other", "", "", "spec.channels: Required value: there is no default channel; the available channels are wecom"},
		{"", "", "", "spec.channels: Required value: there is no default channel; the available channels are mail, wecom, slack, pager"},
	} {
		deliveries, err := s.Destinations(c.namespace, strings.Fields(c.recipients), strings.Fields(c.channels))
		var got []string
		for _, d := range deliveries {
			got = append(got, d.Channel+":"+d.Recipient)
		}
		if fieldErr := (*field.Error)(nil); errors.As(err, &fieldErr) {
			got = append(got, err.Error())
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%+v: got %q, %v", c, got, err)
		}
	}

	for _, address := range []string{
		"a@example.com.evil.example", "a@evilexample.com", "a@sub.example.com", "a@evilcorp.example", "a@corp.example", "a@.corp.example",
		"a@evil.example@example.com", `"a@evil.example"@example.com`, "a%evil.example@example.com", "evil.example!a@example.com",
		"a@evil.example,b@example.com", "b@example.com <a@evil.example>", "a@evil.example(b@example.com)", "@evil.example:a@example.com",
		"a@example.com\n", "a@example.com\r\nBcc: a@evil.example", "a@[127.0.0.1]", "a@exаmple.com", "=?utf-8?q?a=40evil.example?=@example.com",
		"|command@example.com", "/file@example.com", "",
	} {
		if _, err := s.Destinations("team", []string{address}, nil); err == nil {
			t.Errorf("%q is accepted", address)
		}
		if err := send(t, s, "mail", address, firing()); !IsPermanent(err) {
			t.Errorf("sending to %q: got %v, want a permanent error", address, err)
		}
	}
	if err := send(t, s, "pager", "", firing()); !IsPermanent(err) {
		t.Errorf("sending to the channel of another namespace: got %v, want a permanent error", err)
	}
}
