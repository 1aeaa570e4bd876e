package notebookspec

import (
	"fmt"
	"path"
	"path/filepath"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/validation"

	"muster.sh/muster/api/v1alpha1"
)

// NotebookVolume is [v1alpha1.NotebookVolume] with descriptions for the HTTP API.
type NotebookVolume struct {
	MountPath     string `json:"mountPath" example:"/home/notebook/data" doc:"The absolute path of the volume in the notebook."`
	ClaimName     string `json:"claimName,omitempty" doc:"An existing PersistentVolumeClaim to mount."`
	ConfigMapName string `json:"configMapName,omitempty" doc:"A ConfigMap to mount."`
	SecretName    string `json:"secretName,omitempty" doc:"A Secret to mount."`
	Ephemeral     bool   `json:"ephemeral,omitempty" doc:"Mount an empty directory whose files are lost when the notebook stops."`
	SubPath       string `json:"subPath,omitempty" doc:"A relative path in the volume to mount instead of the whole volume."`
	ReadOnly      bool   `json:"readOnly,omitempty" doc:"Mount the volume read-only."`
}

// NotebookEnvSource is a Secret or a ConfigMap whose keys become environment variables.
type NotebookEnvSource struct {
	SecretRef    *NotebookReference `json:"secretRef,omitempty" doc:"The Secret to read."`
	ConfigMapRef *NotebookReference `json:"configMapRef,omitempty" doc:"The ConfigMap to read."`
	Prefix       string             `json:"prefix,omitempty" doc:"A prefix for the name of each variable."`
}

// NotebookReference names an object in the notebook's namespace.
type NotebookReference struct {
	Name string `json:"name"`
}

// The prefixes of the sources in command-line flags.
const (
	claimKind     = "pvc"
	secretKind    = "secret"
	configMapKind = "configmap"
)

// ParseVolume parses a volume in the form [KIND/]NAME:PATH[:ro]. A PATH without a source is an ephemeral volume.
func ParseVolume(text string) (NotebookVolume, error) {
	rest, readOnly := strings.CutSuffix(text, ":ro")
	source, mountPath, hasSource := strings.Cut(rest, ":")
	kind, name, hasKind := strings.Cut(source, "/")
	if !hasKind {
		kind, name = claimKind, source
	}
	v := NotebookVolume{MountPath: mountPath, ReadOnly: readOnly}
	switch kind = strings.ToLower(kind); {
	case !hasSource && path.IsAbs(rest):
		v.MountPath, v.Ephemeral = rest, true
	case kind == claimKind:
		v.ClaimName = name
	case kind == secretKind:
		v.SecretName = name
	case kind == configMapKind:
		v.ConfigMapName = name
	}
	if !v.Ephemeral && (v.ClaimName+v.SecretName+v.ConfigMapName == "" || !hasSource || strings.Contains(mountPath, ":")) {
		return v, fmt.Errorf("invalid volume %.80q: use pvc/NAME:PATH, secret/NAME:PATH or configmap/NAME:PATH, optionally with :ro. "+
			"Directories of your computer or of the node cannot be mounted", text)
	}
	return v, nil
}

// ParseEnvSource parses secret/NAME or configmap/NAME.
func ParseEnvSource(text string) (NotebookEnvSource, error) {
	switch kind, name, _ := strings.Cut(text, "/"); {
	case name != "" && strings.EqualFold(kind, secretKind):
		return NotebookEnvSource{SecretRef: &NotebookReference{name}}, nil
	case name != "" && strings.EqualFold(kind, configMapKind):
		return NotebookEnvSource{ConfigMapRef: &NotebookReference{name}}, nil
	}
	return NotebookEnvSource{}, fmt.Errorf("invalid source %.80q: use secret/NAME or configmap/NAME", text)
}

// CheckVolumes returns an error if a volume is invalid, or if two volumes have the same path.
func CheckVolumes(volumes []v1alpha1.NotebookVolume) error {
	taken := map[string]bool{}
	for _, v := range volumes {
		sources, at := 0, path.Clean(v.MountPath)
		for _, set := range []bool{v.ClaimName != "", v.ConfigMapName != "", v.SecretName != "", v.Ephemeral} {
			if set {
				sources++
			}
		}
		var problem string
		switch name := v.ClaimName + v.ConfigMapName + v.SecretName; {
		case !path.IsAbs(at) || at == "/":
			problem = "use an absolute path below /, such as /data"
		case taken[at]:
			problem = "another volume has the same path"
		case sources != 1:
			problem = "set exactly one of claimName, configMapName, secretName and ephemeral"
		case name != "" && len(validation.IsDNS1123Subdomain(name)) > 0:
			problem = fmt.Sprintf("invalid name %.80q: use lowercase letters, digits, dots and dashes", name)
		case v.SubPath != "" && !filepath.IsLocal(v.SubPath):
			problem = fmt.Sprintf("invalid subPath %.80q: use a relative path inside the volume", v.SubPath)
		}
		if problem != "" {
			return fmt.Errorf("volume at %.80q: %s", v.MountPath, problem)
		}
		taken[at] = true
	}
	return nil
}

// setSources replaces the volumes and the environment sources of a spec, if the options contain these lists.
func (w *Options) setSources(spec *v1alpha1.NotebookSpec) error {
	if w.Volumes != nil {
		spec.Volumes = nil
		for _, v := range w.Volumes {
			spec.Volumes = append(spec.Volumes, v1alpha1.NotebookVolume(v))
		}
		if err := CheckVolumes(spec.Volumes); err != nil {
			return err
		}
	}
	if w.EnvFrom != nil {
		spec.EnvFrom = nil
	}
	for i, from := range w.EnvFrom {
		source := corev1.EnvFromSource{Prefix: from.Prefix}
		switch secret, configMap := from.SecretRef, from.ConfigMapRef; {
		case secret != nil && secret.Name != "" && configMap == nil:
			source.SecretRef = &corev1.SecretEnvSource{LocalObjectReference: corev1.LocalObjectReference(*secret)}
		case configMap != nil && configMap.Name != "" && secret == nil:
			source.ConfigMapRef = &corev1.ConfigMapEnvSource{LocalObjectReference: corev1.LocalObjectReference(*configMap)}
		default:
			return fmt.Errorf("envFrom[%d]: set exactly one of secretRef.name and configMapRef.name", i)
		}
		spec.EnvFrom = append(spec.EnvFrom, source)
	}
	return nil
}
