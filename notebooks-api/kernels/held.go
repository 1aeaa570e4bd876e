package kernels

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"sync"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/notebook/jupyter"
	"muster.sh/muster/internal/notebook/jupyter/link"
)

// held tracks the message IDs of the cells that a notebook has sent while its kernel has no pod. These cells exist only
// in this server's memory. If the server stops or the connection is lost, the next server must report the cells as
// lost, or the notebook would wait forever. The IDs are therefore also stored on the kernel's Job.
type held struct {
	mu  sync.Mutex
	ids []string
	// delivered is true once the kernel has received the cells.
	delivered bool
}

// resume records later cells again, after the kernel has lost its pod.
func (h *held) resume() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.delivered, h.ids = false, nil
}

// maxCells is the maximum number of cells of one notebook that can wait for the kernel.
const maxCells = 1000

// heldKey returns the key of the annotation that lists a session's waiting cells. The key contains a hash of the
// session name, because the client can choose any name.
func heldKey(session string) string {
	const digits = 16
	sum := sha256.Sum256([]byte(session))
	return v1alpha1.KernelHeldAnnotation + "-" + hex.EncodeToString(sum[:])[:digits]
}

// hold records that a cell is waiting for the kernel, unless the kernel is connected. It returns an error if too many
// cells are waiting.
func (c *client) hold(ctx context.Context, id string) error {
	h := &c.held
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.delivered {
		return nil
	}
	if len(h.ids) == maxCells {
		return fmt.Errorf("the kernel is waiting for its pod, and can queue at most %d cells until then", maxCells)
	}
	h.ids = append(h.ids, id)
	_ = c.saveHeld(ctx, h.ids) // The cell stays queued even if its ID cannot be saved.
	return nil
}

// saveHeld stores the IDs of the waiting cells in an annotation on the kernel's Job. Nil removes the annotation.
func (c *client) saveHeld(ctx context.Context, ids []string) error {
	var value any // null removes the annotation
	if ids != nil {
		text, err := json.Marshal(ids)
		if err != nil {
			return err
		}
		value = string(text)
	}
	patch, err := json.Marshal(map[string]any{"metadata": map[string]any{"annotations": map[string]any{heldKey(c.session): value}}})
	if err != nil {
		return err
	}
	return c.cluster.Patch(ctx, c.kernel.Namespace, c.kernel.Name, patch)
}

// handOver clears the list of waiting cells, because the kernel is about to receive the cells. If the notebook has
// reconnected meanwhile, the new connection has reported the cells as lost, and handOver returns link.ErrReplaced.
func (c *client) handOver(ctx context.Context) error {
	h := &c.held
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.delivered || len(h.ids) == 0 {
		h.delivered = true
		return nil
	}
	k, err := c.find(ctx, c.kernel.ID)
	if err != nil {
		return err
	}
	if k.object.GetAnnotations()[heldKey(c.session)] == "" {
		return link.ErrReplaced
	}
	h.delivered, h.ids = true, nil
	return c.saveHeld(ctx, nil)
}

// reportLostCells fails the cells that were lost with the session's earlier connection.
func (c *client) reportLostCells(ctx context.Context) error {
	text := c.kernel.object.GetAnnotations()[heldKey(c.session)]
	if text == "" {
		return nil
	}
	var lost []string
	if err := json.Unmarshal([]byte(text), &lost); err != nil {
		lost = nil // The annotation was overwritten with something else.
	}
	for _, id := range lost {
		if err := c.failCell(ctx, id, "Your connection was lost before the kernel received this cell. Run it again."); err != nil {
			return err
		}
	}
	return c.saveHeld(ctx, nil)
}

// failCell ends a cell with an error, without sending it to the kernel.
func (c *client) failCell(ctx context.Context, id, reason string) error {
	parent, err := json.Marshal(map[string]string{"msg_id": id})
	if err != nil {
		return err
	}
	return c.sendAll(ctx, jupyter.Failure(parent, "CellNotRun", reason))
}
