// Package backup implements "muster backup" and "muster restore".
//
// A backup is a ZIP file with the entry muster.json, and an entry for the output of each store's own backup command.
// Later releases must read every version of this format.
package backup

import (
	"archive/zip"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
)

const (
	formatVersion = 1
	indexEntry    = "muster.json"
)

// index is the content of muster.json.
type index struct {
	Version int       `json:"version"`
	Time    time.Time `json:"time"`
	// Objects are in the order in which they are restored.
	Objects []*unstructured.Unstructured `json:"objects"`
	// Runtimes is the ConfigMap with the learned runtimes, if it exists.
	Runtimes *unstructured.Unstructured `json:"runtimes,omitempty"`
	// Serving is absent in backups of earlier releases.
	Serving servingSpecs `json:"serving,omitempty"`
	// Volumes are not in the backup.
	Volumes []volume `json:"volumes"`
}

// readIndex verifies the checksums of all entries, so that a damaged file changes nothing.
func readIndex(archive *zip.Reader) (*index, error) {
	for _, entry := range archive.File {
		content, err := entry.Open()
		if err == nil {
			_, err = io.Copy(io.Discard, content) //nolint:gosec // The content is discarded.
		}
		if err != nil {
			return nil, fmt.Errorf("%s is damaged: %w", entry.Name, err)
		}
	}
	var x index
	content, err := archive.Open(indexEntry)
	if err != nil {
		return nil, errors.New("it has no " + indexEntry)
	}
	if err = json.NewDecoder(content).Decode(&x); x.Version > formatVersion {
		return nil, fmt.Errorf("it has the format version %d: use the muster command of the release that wrote it", x.Version)
	}
	return &x, err
}
