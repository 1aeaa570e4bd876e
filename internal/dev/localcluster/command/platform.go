package command

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"k8s.io/client-go/tools/clientcmd"

	"muster.sh/muster/internal/dev/localcluster"
)

// selectPlatform replaces Muster's processes with the reference installation, if the flags request it.
func (f *upFlags) selectPlatform() error {
	if !f.platform && len(f.values) == 0 && f.platformPort == 0 {
		return nil
	} else if f.schedulerConfig != "" {
		return errors.New("--scheduler-config does not work with --platform: put the settings under config in a file for --values")
	}
	f.musterScheduler, f.operators, f.api = false, false, false
	f.spec.Platform = &localcluster.PlatformSpec{Port: f.platformPort}
	f.spec.Nodes, f.spec.NodeCPUs = cmp.Or(f.spec.Nodes, 3), cmp.Or(f.spec.NodeCPUs, 12)
	for _, file := range f.values {
		path, err := filepath.Abs(file)
		if err == nil {
			_, err = os.Stat(path)
		}
		if err != nil {
			return fmt.Errorf("--values: %w", err)
		}
		f.spec.Platform.Values = append(f.spec.Platform.Values, path)
	}
	return nil
}

// platformText returns instructions for using the reference installation, with a leading newline, or "".
func platformText(spec *localcluster.Spec, gateway *localcluster.GatewayURLs) string {
	if spec.Platform == nil {
		return ""
	}
	lines := []string{"", fmt.Sprintf("console, HTTP API and image registry: export URL=%s REGISTRY=%s SSL_CERT_FILE=%s",
		gateway.HTTPS, strings.TrimPrefix(gateway.HTTPS, "https://"), gateway.CA)}
	for _, team := range localcluster.Teams {
		lines = append(lines, fmt.Sprintf("as a member of %s: export KUBECONFIG=%s TOKEN=$(muster-local token --dir %s --team %[1]s)",
			team, localcluster.TeamKubeconfig(spec.Dir, team), spec.Dir))
	}
	return strings.Join(lines, "\n")
}

// teamToken returns the token of a team's member in the reference installation.
func teamToken(spec *localcluster.Spec, team string) (string, error) {
	if spec.Platform == nil {
		return "", errors.New("--team needs a cluster that was started with --platform")
	} else if !slices.Contains(localcluster.Teams, team) {
		return "", fmt.Errorf("set --team to %s", strings.Join(localcluster.Teams, " or "))
	}
	config, err := clientcmd.BuildConfigFromFlags("", localcluster.TeamKubeconfig(spec.Dir, team))
	if err != nil {
		return "", err
	}
	return config.BearerToken, nil
}
