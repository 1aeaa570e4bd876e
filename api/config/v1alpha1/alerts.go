package v1alpha1

// Metrics names the metrics store.
type Metrics struct {
	// URL is the URL of a server with Prometheus's query API, such as http://prometheus.monitoring:9090. If it is set,
	// the operators export the series that relate pods to workloads, and evaluate AlertRules.
	URL string `json:"url,omitempty"`
	// TokenFile is a file with a bearer token for the store. It is read for each request.
	TokenFile string `json:"tokenFile,omitempty"`
	// Tenant is the value of the header X-Scope-OrgID, which selects the tenant in Mimir and Cortex.
	Tenant string `json:"tenant,omitempty"`
}

// Alerts configures the AlertRule controller.
type Alerts struct {
	// AlertmanagerURL is the URL of the Alertmanager that groups, repeats and silences alerts. If it is empty, AlertRules
	// have the state Unavailable.
	AlertmanagerURL string `json:"alertmanagerURL,omitempty"`
	// RulesPort is the port on which vmalert fetches the compiled rules at /rules.yaml, over HTTP without authentication.
	// The rules contain no names of namespaces, workloads or recipients. Defaults to 0, which disables the port.
	RulesPort int32 `json:"rulesPort,omitempty"`
	// PrometheusRule makes the controller write the compiled rules to a PrometheusRule, for the Prometheus Operator.
	PrometheusRule *AlertPrometheusRule `json:"prometheusRule,omitempty"`
	// ConsoleURL is the URL of the console. If it is set, notifications link to the workload's page.
	ConsoleURL string `json:"consoleURL,omitempty"`
	// Channels lists the channels that AlertRules can name.
	Channels []AlertChannel `json:"channels,omitempty"`
	// MailDomains lists the domains of the mail addresses that AlertRules can name, such as example.com or *.example.com.
	MailDomains []string `json:"mailDomains,omitempty"`
	// Administrators receive one notification when the metrics store becomes unavailable, and one when it recovers.
	Administrators AlertReceivers `json:"administrators,omitzero"`
	// MaxRules is the maximum number of AlertRules in a namespace. Newer rules are rejected. Defaults to 100.
	MaxRules int `json:"maxRules,omitempty"`
	// MaxNotificationsPerHour is the maximum rate of notifications for a namespace. Further notifications are delayed.
	// Defaults to 120.
	MaxNotificationsPerHour int `json:"maxNotificationsPerHour,omitempty"`
}

// AlertPrometheusRule identifies the PrometheusRule that holds the compiled rules.
type AlertPrometheusRule struct {
	// Namespace is the namespace of the PrometheusRule.
	Namespace string `json:"namespace"`
	// Name is the name of the PrometheusRule.
	Name string `json:"name"`
	// Labels are the labels by which Prometheus selects the PrometheusRule.
	Labels map[string]string `json:"labels,omitempty"`
}

// AlertReceivers names the receivers of a notification, as an AlertRule does.
type AlertReceivers struct {
	// Recipients lists mail addresses, and the user IDs to mention in WeCom.
	Recipients []string `json:"recipients,omitempty"`
	// Channels lists names of channels. Defaults to the default channels.
	Channels []string `json:"channels,omitempty"`
}

// AlertChannel is a way to deliver notifications. Set exactly one of smtp, wecom, slack and webhook.
type AlertChannel struct {
	// Name is the name by which AlertRules select the channel.
	Name string `json:"name"`
	// Default selects the channel for the AlertRules that name no channel.
	Default bool `json:"default,omitempty"`
	// Namespaces lists the namespaces that can use the channel. An empty list means all namespaces.
	Namespaces []string `json:"namespaces,omitempty"`
	// SMTP sends one mail to each recipient that is a mail address.
	SMTP *AlertSMTP `json:"smtp,omitempty"`
	// WeCom posts to a WeCom (WeChat Work) group robot, and mentions the recipients that are not mail addresses.
	WeCom *AlertEndpoint `json:"wecom,omitempty"`
	// Slack posts to an incoming webhook of Slack.
	Slack *AlertEndpoint `json:"slack,omitempty"`
	// Webhook posts the notification as JSON.
	Webhook *AlertEndpoint `json:"webhook,omitempty"`
}

// AlertSMTP describes a mail server.
type AlertSMTP struct {
	// Server is the host and the port of the server, such as smtp.example.com:587.
	Server string `json:"server"`
	// From is the sender's address.
	From string `json:"from"`
	// TLS is StartTLS, Implicit or None. Defaults to Implicit for port 465, and to StartTLS for other ports.
	TLS string `json:"tls,omitempty"`
	// CAFile is the path of a PEM file with the authorities that sign the server's certificate. Defaults to the system's
	// authorities.
	CAFile string `json:"caFile,omitempty"`
	// Username is the user name for authentication. If it is empty, the client does not authenticate.
	Username string `json:"username,omitempty"`
	// PasswordFile is the path of a file with the password. The file is read for each message.
	PasswordFile string `json:"passwordFile,omitempty"`
}

// AlertEndpoint describes an HTTP endpoint whose URL is a secret.
type AlertEndpoint struct {
	// URLFile is the path of a file with the URL. The file is read for each message.
	URLFile string `json:"urlFile"`
	// ProxyURL is the URL of an HTTP proxy for the requests.
	ProxyURL string `json:"proxyURL,omitempty"`
}
