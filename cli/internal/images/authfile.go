package images

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/docker/cli/cli/config"
	"github.com/docker/docker-credential-helpers/client"
	"github.com/docker/docker-credential-helpers/credentials"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"muster.sh/muster/internal/registryapi"
)

// authFiles returns the files that need the login. Podman and skopeo also read Docker's file, but an expired password
// in their own file would take precedence. See containers-auth.json(5).
func authFiles() []string {
	docker := filepath.Join(cmp.Or(os.Getenv(config.EnvOverrideConfigDir), config.Dir()), config.ConfigFileName)
	if path := os.Getenv("REGISTRY_AUTH_FILE"); path != "" {
		return slices.Compact([]string{docker, filepath.Clean(path)})
	}
	candidates := []string{fmt.Sprintf("/run/containers/%d/auth.json", os.Getuid())}
	if dir := os.Getenv("XDG_RUNTIME_DIR"); dir != "" {
		candidates[0] = filepath.Join(dir, "containers", "auth.json")
	}
	if home, err := os.UserHomeDir(); err == nil {
		dir := cmp.Or(os.Getenv("XDG_CONFIG_HOME"), filepath.Join(home, ".config"))
		candidates = append(candidates, filepath.Join(dir, "containers", "auth.json"))
	}
	files := []string{docker}
	for _, path := range candidates {
		if _, err := os.Stat(path); err == nil {
			files = append(files, path)
		}
	}
	return files
}

// storeLogin adds a login to an auth file, and returns the name of the file or credential helper that holds the password.
// It edits the JSON directly, because Docker's ConfigFile.Save drops unknown fields.
func storeLogin(path string, login *registryapi.RegistryLogin) (string, error) {
	text, err := readAuthFile(path)
	if err != nil {
		return "", err
	}
	content := map[string]json.RawMessage{}
	settings, err := config.LoadFromReader(bytes.NewReader(text))
	if err = cmp.Or(json.Unmarshal(text, &content), err); err != nil {
		return "", fmt.Errorf("invalid content: %w; correct or remove the file", err)
	}
	helper, found := settings.CredentialHelpers[login.Host]
	if !found {
		helper = settings.CredentialsStore
	}
	location, entry := path, map[string][]byte{"auth": []byte(login.Username + ":" + login.Password)} // JSON encodes bytes as base64.
	if helper != "" {
		location, entry = "docker-credential-"+helper, map[string][]byte{}
		secret := &credentials.Credentials{ServerURL: login.Host, Username: login.Username, Secret: login.Password}
		if err := client.Store(client.NewShellProgramFunc(location), secret); err != nil {
			return "", fmt.Errorf("%w; check %s, or remove it from credsStore and credHelpers", err, location)
		}
		// Podman and skopeo read credHelpers, but ignore credsStore.
		if err := setEntry(content, "credHelpers", login.Host, helper); err != nil {
			return "", err
		}
	}
	if err := setEntry(content, "auths", login.Host, entry); err != nil {
		return "", err
	}
	return location, writeAuthFile(path, content)
}

// readAuthFile returns a file as UTF-8 without a byte order mark. It returns an empty object for a missing or empty file.
func readAuthFile(path string) ([]byte, error) {
	text, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	text, _, err = transform.Bytes(unicode.BOMOverride(transform.Nop), text)
	if text = bytes.TrimSpace(text); len(text) == 0 || string(text) == "null" {
		text = []byte("{}")
	}
	return text, err
}

// setEntry sets content[section][host].
func setEntry(content map[string]json.RawMessage, section, host string, value any) (err error) {
	entries := map[string]any{}
	if text, found := content[section]; found && string(text) != "null" {
		if err := json.Unmarshal(text, &entries); err != nil {
			return err
		}
	}
	entries[host] = value
	content[section], err = json.Marshal(entries)
	return err
}

// writeAuthFile atomically replaces a file, or the target of a symbolic link. Only the user can read the new file.
func writeAuthFile(path string, content map[string]json.RawMessage) error {
	if target, err := filepath.EvalSymlinks(path); err == nil {
		path = target
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	file, err := os.CreateTemp(filepath.Dir(path), filepath.Base(path))
	if err != nil {
		return err
	}
	defer func() { _ = os.Remove(file.Name()) }()
	encoder := json.NewEncoder(file)
	encoder.SetIndent("", "\t")
	encoder.SetEscapeHTML(false)
	if err := errors.Join(encoder.Encode(content), file.Close()); err != nil {
		return err
	}
	return os.Rename(file.Name(), path)
}
