package kernels

import (
	"bytes"
	"encoding/json"

	"muster.sh/muster/internal/notebook/jupyter"
)

// papermill requests the kernel's info after the last cell, even if that cell has failed. Without a reply within five
// seconds, papermill raises an unrelated error that hides why the kernel died. This server therefore repeats the
// kernel's first reply to headless clients.

// maxInfo is the size limit for a stored kernel_info reply. Typical replies have 1 KB.
const maxInfo = 32 << 10

// rememberInfo stores the content of a kernel_info reply for a headless client. The caller must hold c.mu.
func (c *client) rememberInfo(m *jupyter.Message) {
	if c.headless && m.Head().Type == "kernel_info_reply" && len(m.Content) <= maxInfo && json.Valid(m.Content) {
		c.info = bytes.Clone(m.Content)
	}
}

// repeatInfo returns the response to a kernel_info request, or nil if the message must go to the kernel.
func (c *client) repeatInfo(m *jupyter.Message) []*jupyter.Message {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.info == nil || m.Channel != jupyter.Shell || m.Head().Type != "kernel_info_request" {
		return nil
	}
	return []*jupyter.Message{
		jupyter.New(jupyter.Shell, "kernel_info_reply", m.Header, c.info),
		jupyter.New(jupyter.IOPub, "status", m.Header, map[string]string{"execution_state": "idle"}),
	}
}
