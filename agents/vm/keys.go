package vm

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// keysUser is the user that the Secret's keys can log in as.
const keysUser = "root"

// WriteKeys writes the public keys from dir that are authorized for a user. sshd requests them at each login, so
// removing a key from the Secret revokes it.
func WriteKeys(out io.Writer, dir, user string) error {
	if user != keysUser {
		return nil
	}
	files, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	for _, file := range files {
		if strings.HasPrefix(file.Name(), ".") { // Kubernetes uses hidden entries to update the volume atomically.
			continue
		}
		text, err := os.ReadFile(filepath.Join(dir, file.Name()))
		if err != nil {
			return err
		}
		if _, err := fmt.Fprintln(out, clean(string(text))); err != nil {
			return err
		}
	}
	return nil
}

// clean removes byte order marks and converts line endings, which would otherwise make sshd reject a key.
func clean(keys string) string {
	return strings.NewReplacer("\uFEFF", "", "\r\n", "\n", "\r", "\n").Replace(keys)
}
