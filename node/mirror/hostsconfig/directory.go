// Package hostsconfig adds the mirror to containerd's registry configuration, removes it again, and reads from that
// configuration how to reach each registry. See https://github.com/containerd/containerd/blob/main/docs/hosts.md.
package hostsconfig

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"muster.sh/muster/internal/atomicfile"
)

const (
	hostsFile = "hosts.toml"
	// defaultDir applies to every registry that has no directory of its own.
	defaultDir = "_default"
	// certificateFile holds the mirror's certificate. containerd fails every pull if an entry names a missing file.
	certificateFile = ".muster-mirror.pem"
)

// Directory is the directory in containerd's setting config_path.
type Directory struct {
	Path string
	// DockerPath is Docker's directory of certificates, which containerd can be configured to search next.
	DockerPath string
}

// Mirror describes the mirror of this node.
type Mirror struct {
	// Address is the host and the port of the mirror, and Certificate is its certificate in PEM format.
	Address     string
	Certificate []byte
	NodeIP      string
}

// Apply adds the mirror to the configuration of each registry. It returns the reasons why it has left registries
// unchanged. Call it regularly, so that it also covers files that are added or replaced later.
func (d Directory) Apply(m Mirror) (skipped []string, err error) {
	entries, err := os.ReadDir(d.Path)
	if err != nil {
		return nil, err
	}
	names := []string{defaultDir}
	for _, entry := range entries {
		if entry.IsDir() && entry.Name() != defaultDir {
			names = append(names, entry.Name())
		}
	}
	texts := map[string][]byte{}
	for _, name := range names {
		f, err := d.read(name)
		if err == nil {
			if other := f.localMirror(m.NodeIP); other != "" {
				return []string{fmt.Sprintf("all registries: %s names another mirror on this node, at %s", name, other)}, d.Restore()
			}
			texts[name], err = f.withMirror(m.Address)
		}
		if err != nil {
			skipped = append(skipped, fmt.Sprintf("%s: %v", name, err))
		}
	}
	if err := replace(filepath.Join(d.Path, certificateFile), m.Certificate); err != nil {
		return skipped, err
	}
	var errs []error
	for _, name := range names {
		if texts[name] == nil {
			errs = append(errs, d.restore(name))
		} else if err := replace(filepath.Join(d.Path, name, hostsFile), texts[name]); err != nil {
			skipped = append(skipped, fmt.Sprintf("%s: %v", name, err))
		}
	}
	return skipped, errors.Join(errs...)
}

// read returns the configuration in one directory, if the mirror can be added without a change to how pulls work.
func (d Directory) read(name string) (*file, error) {
	dir := filepath.Join(d.Path, name)
	info, err := os.Lstat(filepath.Join(dir, hostsFile))
	if err == nil && !info.Mode().IsRegular() {
		return nil, errors.New("hosts.toml is a link")
	}
	text, err := os.ReadFile(filepath.Join(dir, hostsFile))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	f, err := parse(dir, text)
	if err != nil || len(f.text) > 0 {
		return f, err
	}
	// containerd reads certificate files only in a directory without a hosts.toml file.
	others, _ := os.ReadDir(dir) // The directory may not exist.
	if name != defaultDir || len(others) > 1 || len(others) == 1 && others[0].Name() != hostsFile {
		return nil, errors.New("the directory has no hosts.toml")
	}
	if hidden, _ := os.ReadDir(d.DockerPath); len(hidden) > 0 { // The directory may not exist.
		return nil, fmt.Errorf("this directory would hide the certificates in %s", d.DockerPath)
	}
	return f, nil
}

// Restore removes the mirror from the configuration.
func (d Directory) Restore() error {
	entries, err := os.ReadDir(d.Path)
	for _, entry := range entries {
		if entry.IsDir() {
			err = errors.Join(err, d.restore(entry.Name()))
		}
	}
	if err != nil {
		return err // An entry may still name the certificate.
	}
	return os.RemoveAll(filepath.Join(d.Path, certificateFile))
}

func (d Directory) restore(name string) error {
	path := filepath.Join(d.Path, name, hostsFile)
	text, err := os.ReadFile(path)
	switch original := blockPattern.ReplaceAll(text, nil); {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case len(original) == len(text):
		return err
	case len(original) > 0:
		return replace(path, original)
	}
	err = os.Remove(path)
	_ = os.Remove(filepath.Dir(path)) // The directory stays if it has other files.
	return err
}

// replace atomically changes the content of a file, and keeps its permissions.
func replace(path string, content []byte) error {
	if current, err := os.ReadFile(path); err == nil && bytes.Equal(current, content) {
		return nil
	}
	mode := fs.FileMode(0o644)
	if info, err := os.Stat(path); err == nil {
		mode = info.Mode()
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	return atomicfile.Write(path, content, mode)
}

// Upstream describes how to reach a registry.
type Upstream struct {
	// URL is the root of the API, such as https://registry.example.com/v2.
	URL *url.URL
	// Authorities holds the certificates, in PEM format, to trust in addition to the public ones.
	Authorities string
	SkipVerify  bool
}

var registryName = regexp.MustCompile(`^([a-zA-Z0-9][a-zA-Z0-9.-]*|\[[0-9a-fA-F:]+\])(:[0-9]+)?$`)

// Upstream returns the server from which containerd would pull the images of a registry without the mirror.
func (d Directory) Upstream(registry string) (*Upstream, error) {
	if !registryName.MatchString(registry) {
		return nil, errors.New("invalid registry name")
	}
	candidates := []string{registry}
	if i := strings.LastIndex(registry, ":"); i > 0 {
		candidates = []string{registry[:i] + "_" + registry[i+1:] + "_", registry}
	}
	name := defaultDir
	for _, candidate := range candidates {
		if _, err := os.Stat(filepath.Join(d.Path, candidate)); err == nil {
			name = candidate
			break
		}
	}
	f, err := d.read(name)
	if err != nil {
		return nil, err
	}
	h, err := f.upstream()
	if err != nil {
		return nil, err
	}
	u := &Upstream{SkipVerify: h.SkipVerify}
	for _, authority := range h.authorities() {
		certificates, err := os.ReadFile(f.absolute(authority))
		if err != nil {
			return nil, fmt.Errorf("%w; the mirror can read only the files in %s", err, d.Path)
		}
		u.Authorities += string(certificates) + "\n"
	}
	u.URL, err = h.url(registry)
	return u, err
}
