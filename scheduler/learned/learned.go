// Package learned reads and writes the ConfigMap that preserves the learned run times of gangs across scheduler
// restarts.
package learned

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"fmt"
	"io"

	v1 "k8s.io/api/core/v1"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/scheduler/core"
)

// Key is the ConfigMap key of the data, which is a RunsLearned event as gzip-compressed JSON.
const Key = "runs.json.gz"

const (
	// maxSize is the maximum compressed size in bytes, well below the ConfigMap limit.
	maxSize = 800_000
	// maxText is the maximum decompressed size that is read, in bytes.
	maxText = 64 << 20
)

// Store writes the run times of past gangs into a ConfigMap. If the data is too large, it keeps only the most recently
// seen classes of similar gangs, and then only the first holds.
func Store(into *v1.ConfigMap, e core.RunsLearned) error {
	for {
		data, err := compress(e)
		if err != nil {
			return fmt.Errorf("store learned run times: %w", err)
		}
		if len(data) <= maxSize {
			if into.Labels == nil {
				into.Labels = map[string]string{}
			}
			into.Labels[v1alpha1.ManagedByLabel] = v1alpha1.ManagedBy
			into.BinaryData = map[string][]byte{Key: data}
			return nil
		}
		if len(e.Runs) == 0 {
			e.Holds, e.Backfilled = e.Holds[:len(e.Holds)/2], e.Backfilled[:len(e.Backfilled)/2]
			e.Raising = e.Raising[:len(e.Raising)/2]
		}
		e.Runs = e.Runs[(len(e.Runs)+1)/2:]
	}
}

func compress(e core.RunsLearned) ([]byte, error) {
	var out bytes.Buffer
	w := gzip.NewWriter(&out)
	if err := json.NewEncoder(w).Encode(e); err != nil {
		return nil, err
	}
	if err := w.Close(); err != nil {
		return nil, err
	}
	return out.Bytes(), nil
}

// Read returns the run times that are stored in a ConfigMap. It ignores fields that a later version added.
func Read(from *v1.ConfigMap) (e core.RunsLearned, err error) {
	text, err := gzip.NewReader(bytes.NewReader(from.BinaryData[Key]))
	if err == nil {
		err = json.NewDecoder(io.LimitReader(text, maxText)).Decode(&e)
	}
	if err != nil {
		return core.RunsLearned{}, fmt.Errorf("read %s of ConfigMap %s/%s: %w", Key, from.Namespace, from.Name, err)
	}
	return e, nil
}
