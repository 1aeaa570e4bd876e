package plan

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"k8s.io/apimachinery/pkg/util/strategicpatch"

	config "muster.sh/muster/api/config/v1alpha1"
	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/input/quantity"
	"muster.sh/muster/internal/pod/gpuclaim"
)

// SettingsOf is like Settings, and also reads the queue from the Notebook's label, as for every other kind.
func SettingsOf(nb *v1alpha1.Notebook, profiles map[string]config.NotebookProfile) (*v1alpha1.NotebookSettings, error) {
	spec := nb.Spec
	spec.Queue = cmp.Or(spec.Queue, nb.Labels[v1alpha1.QueueLabel])
	return Settings(&spec, profiles)
}

// Settings returns the settings of a Notebook, with defaults from its profile. Maps such as resources are merged by
// key, environment variables by name, and volumes by path.
func Settings(spec *v1alpha1.NotebookSpec, profiles map[string]config.NotebookProfile) (*v1alpha1.NotebookSettings, error) {
	merged := spec.NotebookSettings.DeepCopy()
	if spec.Profile != "" {
		profile, known := profiles[spec.Profile]
		if !known {
			return nil, noProfile(spec.Profile, profiles)
		}
		var err error
		if merged, err = mergeSettings(&profile.NotebookSettings, &spec.NotebookSettings); err != nil {
			return nil, err
		}
	}
	if merged.Image == "" {
		return nil, fmt.Errorf("no image is specified; set spec.image, or set spec.profile to one of %s", profileNames(profiles))
	}
	for _, list := range []corev1.ResourceList{merged.Resources.Requests, merged.Resources.Limits} {
		if memory, isSet := list[gpuclaim.MemoryPerGPU]; isSet {
			merged.GPUMemory = cmp.Or(spec.GPUMemory, memory.String())
			delete(list, gpuclaim.MemoryPerGPU)
		}
	}
	if err := quantity.CheckResources("spec.resources", &merged.Resources); err != nil {
		return nil, err
	}
	if _, err := gpuclaim.OfResources(merged.GPUMemory, &merged.Resources); merged.GPUMemory != "" && err != nil {
		return nil, fmt.Errorf("spec.gpuMemory: %w", err)
	}
	if err := checkVolumes(merged); err != nil {
		return nil, err
	}
	if merged.Server == "" {
		merged.Server = v1alpha1.JupyterLab
	}
	return merged, nil
}

// GPUShare returns the GPU share of a Notebook, and reports whether the settings have a valid share.
func GPUShare(s *v1alpha1.NotebookSettings) (gpuclaim.Share, bool) {
	share, err := gpuclaim.OfResources(s.GPUMemory, &s.Resources)
	return share, err == nil
}

func mergeSettings(base, override *v1alpha1.NotebookSettings) (*v1alpha1.NotebookSettings, error) {
	original, err := json.Marshal(base)
	if err != nil {
		return nil, err
	}
	patch, err := json.Marshal(override)
	if err != nil {
		return nil, err
	}
	text, err := strategicpatch.StrategicMergePatch(original, patch, v1alpha1.NotebookSettings{})
	if err != nil {
		return nil, err
	}
	merged := &v1alpha1.NotebookSettings{}
	if err := json.Unmarshal(text, merged); err != nil {
		return nil, err
	}
	merged.Volumes, merged.EnvFrom = mergeVolumes(base.Volumes, override.Volumes), slices.Concat(base.EnvFrom, override.EnvFrom)
	return merged, nil
}

func noProfile(name string, profiles map[string]config.NotebookProfile) error {
	return fmt.Errorf("there is no profile %s; set spec.profile to one of %s", name, profileNames(profiles))
}

func profileNames(profiles map[string]config.NotebookProfile) string {
	if len(profiles) == 0 {
		return "the profiles that an administrator adds to notebooks.profiles in Muster's chart"
	}
	return strings.Join(slices.Sorted(maps.Keys(profiles)), ", ")
}
