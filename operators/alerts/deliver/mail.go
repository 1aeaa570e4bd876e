package deliver

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	netmail "net/mail"
	"strconv"
	"strings"
	"time"

	"github.com/wneessen/go-mail"

	config "muster.sh/muster/api/config/v1alpha1"
)

const (
	// mailTimeout limits the connection setup, and separately the transfer.
	mailTimeout = 15 * time.Second
	mailLimit   = 64 << 10
	// errorLimit limits the text that a mail server can add to the status of an AlertRule.
	errorLimit = 300
)

// mailer sends one mail in each SMTP session, so that a rejected address does not affect other addresses.
type mailer struct {
	*config.AlertSMTP
	host, domain string
	port         int
	encryption   mail.Option
}

func newMailer(c *config.AlertSMTP) (sendFunc, error) {
	host, port, err := net.SplitHostPort(c.Server)
	number, portErr := strconv.ParseUint(port, 10, 16)
	if err != nil || portErr != nil || host == "" || number == 0 {
		return nil, fmt.Errorf("invalid smtp.server %q: use a host and a port, such as smtp.example.com:587", c.Server)
	}
	from, err := netmail.ParseAddress(c.From)
	if err != nil {
		return nil, fmt.Errorf("invalid smtp.from %q: use an address such as muster@example.com", c.From)
	}
	m := &mailer{AlertSMTP: c, host: host, port: int(number), domain: from.Address[strings.LastIndexByte(from.Address, '@')+1:]}
	switch {
	case c.TLS == "Implicit" || c.TLS == "" && number == mail.DefaultPortSSL:
		m.encryption = mail.WithSSL()
	case c.TLS == "StartTLS" || c.TLS == "":
		m.encryption = mail.WithTLSPolicy(mail.TLSMandatory)
	case c.TLS == "None":
		m.encryption = mail.WithTLSPolicy(mail.NoTLS)
	default:
		return nil, fmt.Errorf("invalid smtp.tls %q: use StartTLS, Implicit or None", c.TLS)
	}
	return m.send, nil
}

func (s *mailer) send(ctx context.Context, address string, m *linkedMessage) error {
	letter := mail.NewMsg(mail.WithNoDefaultUserAgent())
	if err := errors.Join(letter.From(s.From), letter.To(address)); err != nil {
		return permanentError{err}
	}
	letter.Subject(m.subject())
	letter.SetDateWithValue(m.Time)
	letter.SetMessageIDWithValue(m.ID + "@" + s.domain)
	letter.SetGenHeader("Auto-Submitted", "auto-generated") // RFC 3834: mailboxes send no automatic replies.
	letter.SetBodyString(mail.TypeTextPlain, m.text(mailLimit, unescaped)+"\n")

	client, err := s.client()
	if err != nil {
		return err
	}
	session, err := client.DialToSMTPClientWithContext(ctx)
	if err != nil {
		return cmp.Or(networkCause(err), errors.New("cannot start a session with the mail server: "+oneLine(err.Error())))
	}
	err = client.SendWithSMTPClient(session, letter)
	if client.CloseWithSMTPClient(session) != nil {
		_ = session.Close() // The result of the transfer is known.
	}
	if err == nil || letter.IsDelivered() { // After the server has accepted the mail, a retry would duplicate it.
		return nil
	}
	text, _, _ := strings.Cut(err.Error(), ", affected ") // The rest repeats the address and the ID.
	if rejection := (*mail.SendError)(nil); errors.As(err, &rejection) && rejection.ErrorCode() >= 500 {
		return permanentError{errors.New(oneLine(text))}
	}
	return errors.New(oneLine(text))
}

func (s *mailer) client() (*mail.Client, error) {
	tlsConfig := &tls.Config{ServerName: s.host, MinVersion: tls.VersionTLS12}
	if s.CAFile != "" {
		authorities, err := readSecret(s.CAFile, "certificate authorities")
		if err != nil {
			return nil, err
		}
		if tlsConfig.RootCAs = x509.NewCertPool(); !tlsConfig.RootCAs.AppendCertsFromPEM([]byte(authorities)) {
			return nil, errors.New("the channel's certificate authorities are not in PEM format; an administrator must correct them")
		}
	}
	options := []mail.Option{
		s.encryption, mail.WithPort(s.port), mail.WithTLSConfig(tlsConfig), mail.WithTimeout(mailTimeout),
		mail.WithHELO(s.domain), // Some relays refuse the pod's name, which is not a qualified name.
	}
	if s.Username != "" {
		password, err := readSecret(s.PasswordFile, "password")
		if err != nil {
			return nil, err
		}
		// These mechanisms work with every password store. Without TLS, go-mail uses them only for localhost.
		mechanisms := mail.WithOpportunisticSMTPAuth(mail.SMTPAuthPlain, mail.SMTPAuthLogin)
		options = append(options, mechanisms, mail.WithUsername(s.Username), mail.WithPassword(password))
	}
	return mail.NewClient(s.host, options...)
}

func oneLine(text string) string {
	return truncate(strings.Join(strings.Fields(printable(text)), " "), errorLimit)
}
