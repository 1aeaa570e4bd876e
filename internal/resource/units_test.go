package resource_test

import (
	"encoding/json"
	"slices"
	"testing"

	"muster.sh/muster/internal/resource"
)

func TestGPUsAreStoredAsDevices(t *testing.T) {
	const stored = `[{"name":"nvidia.com/gpu","value":8},{"name":"nvidia.com/gpu@h100","value":1.001},{"name":"x.io/y","value":72057594037927935}]`
	want := []resource.Amount{{Name: resource.GPU, Value: 8000}, {Name: resource.GPU + "@h100", Value: 1001}, {Name: "x.io/y", Value: 1<<56 - 1}}
	var got []resource.Amount
	if err := json.Unmarshal([]byte(stored), &got); err != nil || !slices.Equal(got, want) {
		t.Errorf("read %v, %v; want %v", got, err, want)
	}
	if text, err := json.Marshal(want); string(text) != stored {
		t.Errorf("wrote %s, %v; want %s", text, err, stored)
	}
}
