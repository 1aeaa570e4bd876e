package deliver

import (
	"regexp"
	"strings"
)

// slackLimit is the length above which Slack splits a message.
const slackLimit = 4000

var (
	// slackEscaper disables links and mentions, which Slack writes in angle brackets.
	slackEscaper = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;")
	// slackErrorCode matches a response such as channel_is_archived.
	slackErrorCode = regexp.MustCompile(`^[a-z]{1,15}(_[a-z]{1,15}){1,5}$`)
)

// slackBody returns the request for an incoming webhook. Slack shows a preview of a URL unless unfurling is off.
func slackBody(m *linkedMessage) any {
	return map[string]any{"text": m.text(slackLimit, slackEscaper.Replace), "mrkdwn": false, "unfurl_links": false, "unfurl_media": false}
}

func checkSlack(status int, response []byte) error {
	if slackErrorCode.Match(response) {
		return statusError(status, string(response))
	}
	return checkStatus(status, response)
}
