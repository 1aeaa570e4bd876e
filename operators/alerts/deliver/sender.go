// Package deliver sends the notifications of AlertRules by mail, and to WeCom, Slack and webhooks. An administrator
// defines the channels. Tenants choose only channel names and recipients, and they see the errors of this package.
package deliver

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"os"
	"strings"
	"syscall"

	config "muster.sh/muster/api/config/v1alpha1"
	"muster.sh/muster/api/v1alpha1"
)

// Sender sends notifications. It is safe for concurrent use.
type Sender struct {
	channels    []channel
	mailDomains []string
	consoleURL  string
}

type channel struct {
	config.AlertChannel
	send sendFunc
}

// sendFunc sends a message. The address is empty unless the channel sends mail.
type sendFunc func(ctx context.Context, address string, m *linkedMessage) error

// New returns a Sender for the configured channels. It reads no files, so a missing Secret affects only its channel.
func New(c *config.Alerts) (*Sender, error) {
	s := &Sender{mailDomains: c.MailDomains}
	if c.ConsoleURL != "" {
		s.consoleURL = strings.TrimSuffix(strings.TrimRight(c.ConsoleURL, "/"), "/console") + "/console"
	}
	for _, settings := range c.Channels {
		var send sendFunc
		err := errors.New("set one of smtp, wecom, slack and webhook")
		switch {
		case settings.SMTP != nil:
			send, err = newMailer(settings.SMTP)
		case settings.WeCom != nil:
			send, err = newPoster(settings.WeCom, wecomBody, checkWeCom)
		case settings.Slack != nil:
			send, err = newPoster(settings.Slack, slackBody, checkSlack)
		case settings.Webhook != nil:
			send, err = newPoster(settings.Webhook, webhookBody, checkStatus)
		}
		if err != nil {
			return nil, fmt.Errorf("alert channel %q: %w", settings.Name, err)
		}
		s.channels = append(s.channels, channel{settings, send})
	}
	return s, nil
}

// Send makes one attempt to deliver a message. An error names the cause but not the destination, and contains no secret.
func (s *Sender) Send(ctx context.Context, to *v1alpha1.AlertDelivery, m *Message) error {
	// The configuration may have changed since Destinations returned the delivery.
	c := s.channel(m.Namespace, to.Channel)
	if c == nil {
		return permanentError{errors.New("the channel is no longer available")}
	}
	if c.SMTP != nil {
		if err := s.checkAddress(m.Namespace, to.Recipient); err != nil {
			return permanentError{err}
		}
	}
	return c.send(ctx, to.Recipient, &linkedMessage{m, s.consoleURL})
}

type permanentError struct{ error }

// IsPermanent reports whether an error of Send means that a retry cannot succeed.
func IsPermanent(err error) bool { return errors.As(err, new(permanentError)) }

// readSecret returns the content of a file without surrounding white space.
func readSecret(path, what string) (string, error) {
	content, err := os.ReadFile(path)
	if err != nil {
		return "", fmt.Errorf("cannot read the channel's %s; an administrator must check the channel's Secret", what)
	}
	return strings.TrimSpace(string(content)), nil
}

// networkCause describes a network error without the host, which can be part of a secret URL. It returns nil for other
// errors.
func networkCause(err error) error {
	peer := "server"
	if op := (*net.OpError)(nil); errors.As(err, &op) && op.Op == "proxyconnect" {
		peer = "proxy"
	}
	var errno syscall.Errno
	var netErr net.Error
	switch {
	case errors.As(err, new(*net.DNSError)):
		return fmt.Errorf("cannot resolve the name of the %s", peer)
	case errors.As(err, new(*tls.CertificateVerificationError)):
		return fmt.Errorf("the certificate of the %s is expired, for another name, or from an unknown authority", peer)
	case errors.As(err, &errno):
		return fmt.Errorf("cannot reach the %s: %w", peer, errno)
	case errors.As(err, &netErr) && netErr.Timeout():
		return fmt.Errorf("the %s did not respond in time", peer)
	}
	return nil
}
