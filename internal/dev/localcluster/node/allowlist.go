package node

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/distribution/reference"
	kubeletconfig "k8s.io/kubelet/config/v1beta1"
	"sigs.k8s.io/yaml"

	"muster.sh/muster/internal/host/osthread"
)

// allowlistFile is a drop-in file of the kubelet's configuration. It stays when the node restarts.
const allowlistFile = "loaded-images.conf"

const (
	// ownDomain is the registry name of the images that muster-local builds.
	ownDomain = "muster.local"
	// minContainerAge is the age below which a container becomes unready when the kubelet restarts.
	minContainerAge = 10 * time.Second
)

// AllowLoadedImages lets all pods use the images that are loaded on the running node in dir, now and later. Without the
// allowlist, the kubelet refuses a loaded image once it has pulled a copy of that image from a registry. The kubelet
// restarts whenever the list changes.
func AllowLoadedImages(ctx context.Context, dir string) error {
	thread, err := osthread.New(func() error { return enterMounts(dir) })
	if err != nil {
		return fmt.Errorf("enter the node (is it running?): %w", err)
	}
	defer thread.End()
	images, err := ctr(ctx, thread, nil, "list", "--quiet")
	if err != nil {
		return err
	}
	content, err := yaml.Marshal(map[string]any{
		"apiVersion": kubeletconfig.SchemeGroupVersion.String(), "kind": "KubeletConfiguration",
		"imagePullCredentialsVerificationPolicy": kubeletconfig.NeverVerifyAllowlistedImages,
		"preloadedImagesVerificationAllowlist":   loadedRepositories(dir, strings.Fields(images)),
	})
	if err != nil {
		return err
	}
	path := layout(dir).file(allowlistFile)
	if old, _ := os.ReadFile(path); bytes.Equal(old, content) {
		return nil
	} else if len(old) > 0 { // The pods of the registry may have just started.
		select {
		case <-time.After(minContainerAge):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	if err := os.WriteFile(path, content, 0o600); err != nil {
		return err
	}
	return restartKubelet(dir)
}

// loadedRepositories returns the repositories of the images that come from no configured registry. The kubelet does not
// normalize names, so the result has every spelling of a Docker Hub repository.
func loadedRepositories(dir string, images []string) []string {
	names := []string{ownDomain + "/*"}
	for _, image := range append(images, "docker.io/library/busybox") { // The examples need no restart.
		named, err := reference.ParseNamed(image)
		if err != nil {
			continue // an image ID
		}
		domain, short := reference.Domain(named), reference.FamiliarName(named)
		if isRegistry(dir, domain) || domain == ownDomain {
			continue
		}
		if names = append(names, named.Name()); short != named.Name() {
			names = append(names, short, domain+"/"+short, reference.Path(named))
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

func isRegistry(dir, domain string) bool {
	_, err := os.Stat(filepath.Join(RegistryConfigDir(dir), domain))
	return err == nil
}

// checkLoadedNames returns an error for an image that cannot be on the allowlist, because that would also allow the
// private images of a registry.
func checkLoadedNames(dir string, images []string) error {
	for _, image := range images {
		if domain, _, _ := strings.Cut(image, "/"); isRegistry(dir, domain) {
			return fmt.Errorf("pods cannot use the name %s, because nodes pull it from the registry %s; push the image, or rename it", image, domain)
		}
	}
	return nil
}
