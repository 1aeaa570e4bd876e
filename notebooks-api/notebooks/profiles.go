package notebooks

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	config "muster.sh/muster/api/config/v1alpha1"
	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/input/userfile"
	"muster.sh/muster/internal/pod/gpuclaim"
	"muster.sh/muster/operators/notebook/plan"
)

// Profile is a set of notebook settings that an administrator has defined.
type Profile struct {
	Name        string            `json:"name"`
	Description string            `json:"description,omitempty"`
	Server      string            `json:"server" enum:"jupyterlab,code-server,rstudio"`
	Image       string            `json:"image,omitempty"`
	Resources   map[string]string `json:"resources,omitempty" doc:"The resource requests of a notebook with this profile."`
	Spark       bool              `json:"spark,omitempty" doc:"True if Spark sessions in the notebook start executors in the cluster."`
}

// Profiles is a response that contains all profiles.
type Profiles struct {
	Body struct {
		Items []Profile `json:"items"`
	} `nameHint:"NotebookProfileList"`
}

// readProfiles reads the profiles file. It is read on each call, because the administrator can change it.
func (a *API) readProfiles() (map[string]config.NotebookProfile, error) {
	if a.options.Profiles == "" {
		return nil, nil
	}
	text, err := userfile.ReadYAML(a.options.Profiles)
	if err != nil {
		return nil, err
	}
	var all map[string]config.NotebookProfile
	if err := yaml.Unmarshal(text, &all); err != nil {
		return nil, fmt.Errorf("parse the notebook profiles: %w", err)
	}
	return all, nil
}

// profiles is like readProfiles but ignores errors, because notebooks can be shown without profiles. listProfiles
// reports the errors.
func (a *API) profiles() map[string]config.NotebookProfile {
	all, err := a.readProfiles()
	if err != nil {
		return nil
	}
	return all
}

func (a *API) listProfiles(context.Context, *struct{}) (*Profiles, error) {
	all, err := a.readProfiles()
	if err != nil {
		return nil, err
	}
	list := &Profiles{}
	list.Body.Items = []Profile{}
	for _, name := range slices.Sorted(maps.Keys(all)) {
		profile := all[name]
		list.Body.Items = append(list.Body.Items, Profile{
			Name: name, Description: profile.Description, Server: string(cmp.Or(profile.Server, v1alpha1.JupyterLab)), Image: profile.Image,
			Spark:     profile.Spark != nil,
			Resources: requested(&profile.NotebookSettings),
		})
	}
	return list, nil
}

// requested returns a notebook's resource requests. A limit without a request counts as the request.
func requested(s *v1alpha1.NotebookSettings) map[string]string {
	texts := map[string]string{}
	for _, list := range []corev1.ResourceList{s.Resources.Limits, s.Resources.Requests} {
		for name, q := range list {
			texts[string(name)] = q.String()
		}
	}
	if share, ok := plan.GPUShare(s); ok {
		delete(texts, gpuclaim.GPU)
		texts[gpuclaim.TotalMemory] = share.Total().String()
	}
	return texts
}
