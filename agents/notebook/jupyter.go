package notebook

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"syscall"
	"time"
)

// prepareJupyter lets Jupyter and its kernels start while the home volume is full, so that the user can delete files.
// scratch is a directory outside the home volume.
func prepareJupyter(home, scratch string) error {
	const runtimeDir, configDir = "JUPYTER_RUNTIME_DIR", "JUPYTER_CONFIG_DIR"
	err := markMigrated(cmp.Or(os.Getenv(configDir), filepath.Join(home, ".jupyter")))
	if errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) { // Jupyter itself reports other errors, if they matter.
		if err := os.Setenv(configDir, scratch); err != nil {
			return err
		}
	}
	return os.Setenv(runtimeDir, cmp.Or(os.Getenv(runtimeDir), scratch))
}

// markMigrated creates the marker file for the migration of IPython 3 settings. Without the marker, Jupyter writes it
// at startup, and exits if the write fails. An empty marker needs no free block.
func markMigrated(configDir string) error {
	if err := os.MkdirAll(configDir, 0o700); err != nil {
		return err
	}
	marker, err := os.OpenFile(filepath.Join(configDir, "migrated"), os.O_CREATE|os.O_RDONLY, 0o600)
	if err != nil {
		return err
	}
	return marker.Close()
}

// kernel is a kernel as reported by the Jupyter API.
type kernel struct {
	State        string    `json:"execution_state"`
	LastActivity time.Time `json:"last_activity"`
}

// kernelActivity returns when any kernel was last used, and whether a kernel is busy. A long-running notebook cell
// counts as activity even if it prints nothing.
func kernelActivity(ctx context.Context, client *http.Client, baseURL string) (used time.Time, busy bool, err error) {
	const maxBytes = 1 << 20
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, baseURL+"api/kernels", http.NoBody)
	if err != nil {
		return used, false, err
	}
	response, err := client.Do(request)
	if err != nil {
		return used, false, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return used, false, fmt.Errorf("list kernels: Jupyter returned %s", response.Status)
	}
	var kernels []kernel
	if err := json.NewDecoder(io.LimitReader(response.Body, maxBytes)).Decode(&kernels); err != nil {
		return used, false, err
	}
	for _, k := range kernels {
		busy = busy || k.State == "busy"
		if k.LastActivity.After(used) {
			used = k.LastActivity
		}
	}
	return used, busy, nil
}
