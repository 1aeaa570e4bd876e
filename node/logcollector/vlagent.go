package logcollector

import (
	"encoding/json"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"syscall"
)

// takeOver continues at the positions of vlagent, the collector of earlier releases, so that no line is stored twice.
func (c *collector) takeOver() {
	file := filepath.Join(c.Data, "vlagent-kubernetes-checkpoints.json")
	saved, err := os.ReadFile(file)
	if err != nil {
		return
	}
	var checkpoints []struct {
		// Path has the form /var/log/containers/POD_NAMESPACE_CONTAINER-ID.log.
		Path   string `json:"path"`
		Inode  uint64 `json:"inode"`
		Offset int64  `json:"offset"`
	}
	err = json.Unmarshal(saved, &checkpoints)
	for path, r := range c.runs {
		dir, container := filepath.Split(filepath.Dir(path))
		names := strings.Split(dir, "_")
		prefix := names[1] + "_" + names[0] + "_" + container + "-"
		for _, f := range openAll(filepath.Join(c.PodLogs, path)) {
			for _, p := range checkpoints {
				if p.Inode == f.info.Sys().(*syscall.Stat_t).Ino && strings.HasPrefix(filepath.Base(p.Path), prefix) {
					r.File, r.Offset = f.id, p.Offset
				}
			}
			f.close()
		}
	}
	if err := errors.Join(err, c.flush(), os.Remove(file)); err != nil {
		slog.Warn("cannot take over the positions of vlagent, so lines may be stored twice", "error", err)
	}
}
