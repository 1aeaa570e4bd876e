package localcluster

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"muster.sh/muster/internal/dev/localcluster/toolchain"
)

const (
	// kubernetesVersion is the version that the components in muster-local report. It must match the version of
	// k8s.io/kubernetes in go.mod.
	kubernetesVersion = "v1.37.3"
	// ownKubernetes is the minor version of kubernetesVersion.
	ownKubernetes = "1.37"
)

// KubernetesVersions returns the supported control plane versions. The last version is built into muster-local, and the
// others are built on first use.
func KubernetesVersions() []string { return []string{"1.34", "1.35", "1.36", ownKubernetes} }

// older reports whether the control plane is older than the version built into muster-local.
func (s *Spec) older() bool { return s.KubernetesVersion != ownKubernetes }

// hasMutatingPolicies reports whether the API server serves the kind MutatingAdmissionPolicy.
func (s *Spec) hasMutatingPolicies() bool { return s.KubernetesVersion >= "1.36" }

func (s *Spec) validateKubernetes() error {
	if known := KubernetesVersions(); !slices.Contains(known, s.KubernetesVersion) {
		return fmt.Errorf("version of Kubernetes: %q must be one of %s", s.KubernetesVersion, strings.Join(known, ", "))
	}
	if s.older() && s.Nodes > 0 {
		return fmt.Errorf("nodes: with Kubernetes %s they must be simulated: the built-in kubelet is version %s, and a kubelet must not be "+
			"newer than the API server", s.KubernetesVersion, ownKubernetes)
	}
	return nil
}

// validateChange rejects a Kubernetes version that differs from the version of the stored cluster. Kubernetes supports
// neither downgrades nor skipping versions.
func (s *Spec) validateChange(state State) error {
	if state.Server != "" && (state.Spec.Platform == nil) != (s.Platform == nil) {
		return fmt.Errorf("the cluster in %s was started with --platform=%t: keep that flag, use another directory, or remove the cluster "+
			"with muster-local down --purge", s.Dir, state.Spec.Platform != nil)
	}
	before := cmp.Or(state.Spec.KubernetesVersion, ownKubernetes)
	if state.Server == "" || before == s.KubernetesVersion {
		return nil
	}
	return fmt.Errorf("the cluster in %s has Kubernetes version %s, not %s: use another directory, or remove the cluster with muster-local "+
		"down --purge", s.Dir, before, s.KubernetesVersion)
}

// buildControlPlane builds the control plane binaries for a Kubernetes version that is older than the version built
// into muster-local.
func (c *Cluster) buildControlPlane(ctx context.Context) error {
	if !c.spec.older() {
		return nil
	}
	return c.buildTools(ctx, "Kubernetes "+c.spec.KubernetesVersion, toolchain.Kubernetes(c.spec.KubernetesVersion))
}

// kubernetes returns the binary that runs a Kubernetes component, and the arguments that precede the component's flags.
func (b *blueprint) kubernetes(component string) (file string, words []string) {
	if b.spec.older() {
		return b.tools.Program(toolchain.Kubernetes(b.spec.KubernetesVersion), component), nil
	}
	return b.binary, []string{component}
}
