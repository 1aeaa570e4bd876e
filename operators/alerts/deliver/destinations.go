package deliver

import (
	"errors"
	"regexp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation/field"

	"muster.sh/muster/api/v1alpha1"
)

var (
	// mailAddress matches plain addresses. It excludes quotes, comments, and the characters % and !, with which an address
	// can ask a server to forward the mail to another domain.
	mailAddress = regexp.MustCompile(`^[A-Za-z0-9_][A-Za-z0-9_+'-]*(?:\.[A-Za-z0-9_+'-]+)*@([A-Za-z0-9-]+(?:\.[A-Za-z0-9-]+)*)$`)
	// userID matches a WeCom user ID, but not @all.
	userID = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$`)

	recipientsPath = field.NewPath("spec", "recipients")
	channelsPath   = field.NewPath("spec", "channels")
)

const recipientHint = "use one plain mail address such as alice@example.com, or one WeCom user ID such as alice"

// Destinations returns a pending delivery for each mail address, and for each other channel. It rejects a recipient or
// a named channel that would have no effect. An error is a *field.Error. An empty namespace means the administrators. They
// can name any channel and any mail domain.
func (s *Sender) Destinations(namespace string, recipients, channels []string) ([]v1alpha1.AlertDelivery, error) {
	selected, err := s.selectChannels(namespace, channels)
	if err != nil {
		return nil, err
	}
	var addresses []string
	for _, recipient := range recipients {
		if err := s.checkRecipient(namespace, recipient, selected); err != nil {
			return nil, field.Invalid(recipientsPath, recipient, err.Error())
		}
		if isAddress(recipient) && !slices.ContainsFunc(addresses, func(a string) bool { return strings.EqualFold(a, recipient) }) {
			addresses = append(addresses, recipient)
		}
	}
	var all []v1alpha1.AlertDelivery
	for _, c := range selected {
		if c.SMTP == nil {
			all = append(all, v1alpha1.AlertDelivery{Channel: c.Name, Result: v1alpha1.DeliveryPending})
			continue
		}
		if len(addresses) == 0 && (len(channels) > 0 || !slices.ContainsFunc(selected, func(c *channel) bool { return c.SMTP == nil })) {
			return nil, field.Required(recipientsPath, "the channel "+c.Name+" sends mail, so it needs a mail address")
		}
		for _, address := range addresses {
			all = append(all, v1alpha1.AlertDelivery{Channel: c.Name, Recipient: address, Result: v1alpha1.DeliveryPending})
		}
	}
	return all, nil
}

// selectChannels returns the named channels, or the default channels. It returns at least one channel, or an error.
func (s *Sender) selectChannels(namespace string, names []string) ([]*channel, error) {
	hint := "no channel is available in this namespace; an administrator must set the chart values alerts.enabled and alerts.channels"
	if usable := s.channelNames(namespace, func(*channel) bool { return true }); usable != "" {
		hint = "the available channels are " + usable
	}
	for _, name := range names {
		if s.channel(namespace, name) == nil {
			return nil, field.Invalid(channelsPath, name, hint)
		}
	}
	var selected []*channel
	for i := range s.channels {
		// A default channel of particular namespaces does not receive the notifications for administrators.
		if c := &s.channels[i]; slices.Contains(names, c.Name) || len(names) == 0 && c.Default && c.serves(namespace) {
			selected = append(selected, c)
		}
	}
	if len(selected) == 0 {
		return nil, field.Required(channelsPath, "there is no default channel; "+hint)
	}
	return selected, nil
}

// checkRecipient returns an error unless a recipient is valid, and one of the selected channels reaches the recipient.
func (s *Sender) checkRecipient(namespace, recipient string, selected []*channel) error {
	problem := "this is not a mail address, and none of the rule's channels mentions WeCom users"
	reaches := func(c *channel) bool { return c.WeCom != nil }
	if isAddress(recipient) {
		problem, reaches = "none of the rule's channels sends mail", func(c *channel) bool { return c.SMTP != nil }
	} else if !userID.MatchString(recipient) {
		return errors.New(recipientHint)
	}
	// A webhook receives the recipients, and can notify them by other means.
	if !slices.ContainsFunc(selected, func(c *channel) bool { return reaches(c) || c.Webhook != nil }) {
		if names := s.channelNames(namespace, reaches); names != "" {
			problem += "; add one of these channels: " + names
		}
		return errors.New(problem)
	}
	if isAddress(recipient) {
		return s.checkAddress(namespace, recipient)
	}
	return nil
}

func isAddress(recipient string) bool { return strings.Index(recipient, "@") > 0 }

// checkAddress returns an error unless a namespace can send mail to an address.
func (s *Sender) checkAddress(namespace, address string) error {
	parts := mailAddress.FindStringSubmatch(address)
	if parts == nil {
		return errors.New(recipientHint)
	}
	domain := strings.ToLower(parts[1])
	allows := func(pattern string) bool {
		parent, wildcard := strings.CutPrefix(strings.ToLower(pattern), "*")
		return domain == parent || wildcard && strings.HasPrefix(parent, ".") && strings.HasSuffix(domain, parent)
	}
	switch {
	case namespace == "" || slices.ContainsFunc(s.mailDomains, allows):
		return nil
	case len(s.mailDomains) == 0:
		return errors.New("no mail domain is allowed; an administrator can list domains in the chart value alerts.mailDomains")
	}
	return errors.New("the allowed mail domains are " + strings.Join(s.mailDomains, ", "))
}

func (c *channel) serves(namespace string) bool {
	return len(c.Namespaces) == 0 || slices.Contains(c.Namespaces, namespace)
}

// channel returns the channel with a name, or nil if the namespace cannot use it.
func (s *Sender) channel(namespace, name string) *channel {
	for i := range s.channels {
		if c := &s.channels[i]; c.Name == name && (namespace == "" || c.serves(namespace)) {
			return c
		}
	}
	return nil
}

// channelNames lists the matching channels that a namespace can use.
func (s *Sender) channelNames(namespace string, matches func(*channel) bool) string {
	var names []string
	for _, c := range s.channels {
		if s.channel(namespace, c.Name) != nil && matches(&c) {
			names = append(names, c.Name)
		}
	}
	return strings.Join(names, ", ")
}
