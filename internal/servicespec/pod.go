package servicespec

import (
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/validation"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/input/quantity"
	"muster.sh/muster/internal/input/timespan"
	"muster.sh/muster/internal/notebook/notebookspec"
	"muster.sh/muster/internal/pod/gpuclaim"
)

// allowedAnnotations are the exceptions to reservedDomains.
var allowedAnnotations = []string{v1alpha1.SysctlsAnnotation, v1alpha1.FlavorsAnnotation, v1alpha1.ElasticFlavorsAnnotation}

// reservedDomains are the domains, with their subdomains, of annotations that a Microservice may not put on its pods.
// These annotations would change the queue or the gang of a pod, or disable its seccomp or AppArmor profile.
var reservedDomains = []string{
	"muster.sh", "volcano.sh", "scheduling.k8s.io", "scheduling.x-k8s.io", "security.alpha.kubernetes.io", "security.beta.kubernetes.io",
}

// Validate returns an error for the mistakes in a version that the CRD does not reject.
func Validate(v *v1alpha1.MicroserviceVersion) error {
	// Check only memory limits, because pods can run even with a memory request of a few bytes.
	if err := quantity.CheckSize(v.Resources.Limits[corev1.ResourceMemory]); err != nil {
		return fmt.Errorf("spec.resources.limits.memory: %w", err)
	}
	if err := gpuclaim.Check(&v.Resources); err != nil {
		return fmt.Errorf("spec.resources: %w", err)
	}
	for i := range v.Sidecars {
		if err := quantity.CheckSize(v.Sidecars[i].Resources.Limits[corev1.ResourceMemory]); err != nil {
			return fmt.Errorf("spec.sidecars[%d].resources.limits.memory: %w", i, err)
		}
	}
	for _, key := range slices.Sorted(maps.Keys(v.PodAnnotations)) {
		if len(validation.IsQualifiedName(strings.ToLower(key))) > 0 {
			return fmt.Errorf("spec.podAnnotations: invalid key %.80q: use a key such as prometheus.io/scrape", key)
		}
		domain, _, _ := strings.Cut(strings.ToLower(key), "/")
		isReserved := slices.ContainsFunc(reservedDomains, func(reserved string) bool { return strings.HasSuffix("."+domain, "."+reserved) })
		if isReserved && !slices.Contains(allowedAnnotations, key) {
			return fmt.Errorf("spec.podAnnotations: %s is not allowed, because it controls scheduling or security; remove it, and use "+
				"spec.queue or spec.securityContext instead", key)
		}
	}
	var volumes []v1alpha1.NotebookVolume // Services have the same kinds of volumes as notebooks.
	for _, volume := range v.Volumes {
		volumes = append(volumes, v1alpha1.NotebookVolume(volume))
	}
	if err := notebookspec.CheckVolumes(volumes); err != nil {
		return fmt.Errorf("spec.volumes: %w", err)
	}
	return nil
}

func (o *Options) setVolumes(spec *v1alpha1.MicroserviceSpec) error {
	for _, text := range o.Volumes {
		removed, removes := strings.CutSuffix(text, "-")
		volume := notebookspec.NotebookVolume{MountPath: removed}
		if removes = removes && path.IsAbs(text); !removes {
			var err error
			if volume, err = notebookspec.ParseVolume(text); err != nil {
				return err
			}
		}
		at := slices.IndexFunc(spec.Volumes, func(v v1alpha1.MicroserviceVolume) bool {
			return path.Clean(v.MountPath) == path.Clean(volume.MountPath)
		})
		switch {
		case removes && at >= 0:
			spec.Volumes = slices.Delete(spec.Volumes, at, at+1)
		case removes:
		case at >= 0:
			spec.Volumes[at] = v1alpha1.MicroserviceVolume(volume)
		default:
			spec.Volumes = append(spec.Volumes, v1alpha1.MicroserviceVolume(volume))
		}
	}
	return nil
}

func (o *Options) setSidecars(spec *v1alpha1.MicroserviceSpec) error {
	for _, text := range o.Sidecars {
		name, value, sets := strings.Cut(text, "=")
		if removed, removes := strings.CutSuffix(name, "-"); !sets && removes {
			spec.Sidecars = slices.DeleteFunc(spec.Sidecars, func(s v1alpha1.MicroserviceSidecar) bool { return s.Name == removed })
			continue
		}
		words, isClosed := splitWords(value)
		if !isClosed {
			return fmt.Errorf("sidecar %.80q: close the quotation, or escape the quote or the final backslash with a backslash", text)
		}
		if len(words) == 0 || len(validation.IsDNS1123Label(name)) > 0 {
			return fmt.Errorf("sidecar %.80q: write NAME=IMAGE, such as proxy=registry.example.com/proxy:1, or NAME- to remove it", text)
		}
		at := slices.IndexFunc(spec.Sidecars, func(s v1alpha1.MicroserviceSidecar) bool { return s.Name == name })
		if at < 0 {
			at, spec.Sidecars = len(spec.Sidecars), append(spec.Sidecars, v1alpha1.MicroserviceSidecar{Name: name})
		}
		sidecar := &spec.Sidecars[at]
		if sidecar.Image = words[0]; len(words) > 1 {
			sidecar.Command, sidecar.Args = words[1:2], words[2:]
		}
	}
	return nil
}

func (o *Options) setPodAnnotations(spec *v1alpha1.MicroserviceSpec) error {
	for _, text := range o.PodAnnotations {
		key, value, sets := strings.Cut(text, "=")
		switch removed, removes := strings.CutSuffix(key, "-"); {
		case sets && spec.PodAnnotations == nil:
			spec.PodAnnotations = map[string]string{key: value}
		case sets:
			spec.PodAnnotations[key] = value
		case removes:
			delete(spec.PodAnnotations, removed)
		default:
			return fmt.Errorf("pod-annotation %.80q: write KEY=VALUE, or KEY- to remove it", text)
		}
	}
	return nil
}

func (o *Options) setGracePeriod(spec *v1alpha1.MicroserviceSpec) error {
	if o.GracePeriod == "" {
		return nil
	}
	period, err := timespan.Parse(o.GracePeriod)
	if err != nil {
		return fmt.Errorf("grace-period: %w", err)
	}
	if period > time.Hour || period%time.Second != 0 {
		return fmt.Errorf("grace-period %.40q: use whole seconds up to 1h, such as 90s", o.GracePeriod)
	}
	spec.TerminationGracePeriodSeconds = new(int64(period.Seconds()))
	return nil
}
