package deliver

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// wecomLimit is the size limit of a text message. Markdown messages can be larger, but Markdown cannot be escaped in WeCom.
const wecomLimit = 2048

// wecomEscaper disables tags such as <@userid>, which WeCom also interprets in text. WeCom has no escape syntax, so the
// replacements are full-width characters.
var wecomEscaper = strings.NewReplacer("<", "＜", "@all", "＠all")

// wecomBody returns the request for a group robot. See https://developer.work.weixin.qq.com/document/path/91770.
func wecomBody(m *linkedMessage) any {
	text := map[string]any{"content": m.text(wecomLimit, wecomEscaper.Replace)}
	if users := slices.DeleteFunc(slices.Clone(m.Recipients), func(r string) bool { return !userID.MatchString(r) }); len(users) > 0 {
		text["mentioned_list"] = users
	}
	return map[string]any{"msgtype": "text", "text": text}
}

// checkWeCom reads the result from the body, because WeCom reports errors with the status 200.
func checkWeCom(status int, response []byte) error {
	if err := checkStatus(status, response); err != nil {
		return err
	}
	var result struct {
		Code *int `json:"errcode"`
	}
	if json.Unmarshal(response, &result) != nil || result.Code == nil {
		return errors.New("the response is not from WeCom; an administrator must check the channel's URL and proxy")
	}
	switch code := *result.Code; code {
	case 0:
		return nil
	case -1:
		return fmt.Errorf("WeCom returned error %d: the service is busy", code)
	case 45009, 45033:
		return fmt.Errorf("WeCom returned error %d: the robot has exceeded its rate limit", code)
	case 93000:
		return permanentError{fmt.Errorf("WeCom returned error %d: the robot does not exist; an administrator must update the channel", code)}
	default:
		return permanentError{fmt.Errorf("WeCom returned error %[1]d: see https://open.work.weixin.qq.com/devtool/query?e=%[1]d", code)}
	}
}
