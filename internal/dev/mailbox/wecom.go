package mailbox

import (
	"encoding/json"
	"io"
	"net/http"
	"slices"
	"sync"
	"testing"
	"time"
	"unicode/utf8"
)

const wecomPath, wecomKey = "/cgi-bin/webhook/send", "693a91f6-7aaa-4bc4-97a0-0ec2sifa5aaa"

// WeCom is a fake of one group robot. Like WeCom, it reports errors in the body of a response with the status 200. It
// accepts 20 messages a minute, with 2,048 bytes of text or 4,096 bytes of Markdown.
type WeCom struct {
	// URL is the robot's webhook URL, with its key.
	URL string

	mu       sync.Mutex
	messages []WeComMessage
}

// WeComMessage is a message that the robot has accepted.
type WeComMessage struct {
	Content   string    `json:"content"`
	Mentioned []string  `json:"mentioned_list"`
	Time      time.Time `json:"-"`
}

// StartWeCom starts a robot.
func StartWeCom(t testing.TB, o Options) *WeCom {
	t.Helper()
	listener, _ := o.listen(t)
	w := &WeCom{URL: "http://" + listener.Addr().String() + wecomPath + "?key=" + wecomKey}
	mux := http.NewServeMux()
	mux.HandleFunc("POST "+wecomPath, func(response http.ResponseWriter, request *http.Request) {
		code, message := w.receive(request)
		_ = json.NewEncoder(response).Encode(map[string]any{"errcode": code, "errmsg": message}) // The client may have disconnected.
	})
	server := &http.Server{Handler: mux, ReadHeaderTimeout: time.Minute}
	go func() { _ = server.Serve(listener) }() // Serve always returns an error.
	t.Cleanup(func() { _ = server.Close() })
	return w
}

func (w *WeCom) receive(request *http.Request) (code int, description string) {
	var body struct {
		Type           string `json:"msgtype"`
		Text, Markdown WeComMessage
	}
	raw, err := io.ReadAll(request.Body)
	if err != nil || !utf8.Valid(raw) || json.Unmarshal(raw, &body) != nil {
		return 93017, "invalid json request"
	}
	message, limit := body.Text, 2048
	if body.Type == "markdown" {
		message, limit = body.Markdown, 4096
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	const perMinute = 20
	switch n := len(w.messages); {
	case request.URL.Query().Get("key") != wecomKey:
		return 93000, "invalid webhook url"
	case body.Type != "text" && body.Type != "markdown":
		return 40008, "invalid message type"
	case message.Content == "":
		return 44004, "empty content"
	case len(message.Content) > limit:
		return 40058, "content exceed max length"
	case n >= perMinute && time.Since(w.messages[n-perMinute].Time) < time.Minute:
		return 45009, "api freq out of limit"
	}
	message.Time = time.Now()
	w.messages = append(w.messages, message)
	return 0, "ok"
}

// Received returns the accepted messages, oldest first.
func (w *WeCom) Received() []WeComMessage {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.messages)
}
