package deliver

import (
	"fmt"
	"net/url"
	"strings"
	"time"
	"unicode"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/jobview"
)

// Message is the content of a notification.
type Message struct {
	// ID identifies the message. A repeated message has the same ID.
	ID   string
	Type v1alpha1.AlertNotificationType
	Time time.Time
	// Namespace and Rule name the AlertRule. Namespace is empty in a message for the administrators.
	Namespace, Rule string
	// Condition is a phrase such as "average memory use above 50% for 5m". Description is the tenant's text.
	Condition, Description string
	// Recipients are all recipients of the rule.
	Recipients []string
	Alerts     []Alert
}

// Alert is a workload that a message is about.
type Alert struct {
	v1alpha1.Alert
	// Cause is the cause code of a failed job, or empty.
	Cause string
	// Pods lists the workload's pods, the most relevant first. A message may omit the last ones.
	Pods []Pod
}

// Pod is the value of one pod, with its unit.
type Pod struct {
	Name  string `json:"name"`
	Value string `json:"value"`
}

// The most workloads, and the most pods of each workload, that a text lists.
const maxWorkloads, maxPods = 50, 10

// linkedMessage is a Message with the URL of the console, which may be empty.
type linkedMessage struct {
	*Message
	consoleURL string
}

// link returns the URL of the console's page for a workload, or "" if the console's URL is unknown.
func (m *linkedMessage) link(a *Alert) string {
	if m.consoleURL == "" || a.UID == "" {
		return ""
	}
	kind, name, _ := strings.Cut(a.Workload, "/")
	pages := map[string]string{jobview.Microservice.Name: "services", jobview.LightVM.Name: "vms", jobview.Notebook.Name: "notebooks"}
	if page := pages[kind]; page != "" {
		return m.consoleURL + "/" + page + "/" + url.PathEscape(m.Namespace+"."+name)
	}
	return m.consoleURL + "/jobs/" + url.PathEscape(string(a.UID))
}

// subject returns one line such as "[Firing] team-a/shop-memory: service/shop".
func (m *linkedMessage) subject() string {
	subject := fmt.Sprintf("[%s] %s", m.Type, strings.TrimPrefix(m.Namespace+"/"+m.Rule, "/"))
	if len(m.Alerts) == 1 {
		subject += ": " + m.Alerts[0].Workload
	} else if len(m.Alerts) > 1 {
		subject += fmt.Sprintf(": %d workloads", len(m.Alerts))
	}
	return strings.ReplaceAll(printable(subject), "\n", " ")
}

// text returns the message as plain text of at most limit bytes, after escape is applied. To fit, it first shortens a
// long description, then omits pods, and then omits workloads.
func (m *linkedMessage) text(limit int, escape func(string) string) string {
	// The indentation distinguishes the tenant's lines from the other lines.
	description := escape(strings.ReplaceAll(printable(strings.TrimSpace(m.Description)), "\n", "\n  "))
	for workloads, pods := min(len(m.Alerts), maxWorkloads), maxPods; ; {
		text := escape(printable(m.summary(workloads, pods)))
		if description != "" {
			text += "\nDescription: " + description + "\n"
		}
		text += m.footer()
		switch {
		case len(text) <= limit:
			return text
		case len(description) > limit/3:
			description = truncate(description, limit/3)
		case pods > 0:
			pods--
		case workloads > 1:
			workloads--
		default:
			return truncate(text, limit)
		}
	}
}

// summary returns the condition, and the values of the first workloads and their first pods.
func (m *linkedMessage) summary(workloads, pods int) string {
	var b strings.Builder
	fmt.Fprintln(&b, m.subject())
	switch m.Type {
	case v1alpha1.NotificationTest:
		fmt.Fprintln(&b, "This is a test of the rule:", m.Condition)
	case v1alpha1.NotificationResolved:
		fmt.Fprintln(&b, "No longer firing:", m.Condition)
	default:
		fmt.Fprintln(&b, "Condition:", m.Condition)
	}
	for _, a := range m.Alerts[:workloads] {
		fmt.Fprint(&b, "\n", a.Workload)
		if a.Value != "" {
			fmt.Fprint(&b, ": ", a.Value)
		}
		if a.Cause != "" {
			fmt.Fprint(&b, ": ", a.Cause)
		}
		if !a.Since.IsZero() {
			fmt.Fprintf(&b, " (alert started %s UTC)", a.Since.UTC().Format(time.DateTime))
		}
		fmt.Fprintln(&b)
		if link := m.link(&a); link != "" {
			fmt.Fprintln(&b, link)
		} else if m.Namespace != "" {
			fmt.Fprintf(&b, "Details: muster status %s -n %s\n", a.Workload, m.Namespace)
		}
		for _, pod := range a.Pods[:min(pods, len(a.Pods))] {
			fmt.Fprintf(&b, "  %s: %s\n", pod.Name, pod.Value)
		}
		if len(a.Pods) > pods {
			fmt.Fprintf(&b, "  Pods not shown: %d\n", len(a.Pods)-pods)
		}
	}
	if len(m.Alerts) > workloads {
		fmt.Fprintf(&b, "\nWorkloads not shown: %d\n", len(m.Alerts)-workloads)
	}
	return b.String()
}

func (m *linkedMessage) footer() string {
	if m.Namespace == "" || m.Type == v1alpha1.NotificationResolved {
		return "\nID: " + m.ID
	}
	return fmt.Sprintf("\nTo silence this rule: muster alert silence %s -n %s --for 2h\nID: %s", m.Rule, m.Namespace, m.ID)
}

// printable removes control characters other than line feeds, and the characters that change the direction of text.
func printable(text string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case r == '\t':
			return ' '
		case r != '\n' && unicode.In(r, unicode.Cc, unicode.Bidi_Control, unicode.Zl, unicode.Zp):
			return -1
		}
		return r
	}, text)
}

// truncate shortens a text to at most limit bytes of valid UTF-8, and marks the cut.
func truncate(text string, limit int) string {
	const mark = "…"
	if len(text) <= limit {
		return text
	}
	return strings.ToValidUTF8(text[:limit-len(mark)], "") + mark
}

func unescaped(text string) string { return text }
