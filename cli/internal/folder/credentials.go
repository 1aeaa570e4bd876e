package folder

import (
	"bytes"
	"crypto/x509"
	"os"
	"regexp"
	"slices"

	"muster.sh/muster/internal/input/userfile"
	"muster.sh/muster/internal/tarfile"
)

// isCredential is the reason to skip a secret.
const isCredential = "credentials"

// credentials matches the usual names of files and directories with secrets.
var credentials = regexp.MustCompile(`^\.env|\.(?i:env|p12|pfx)$|^\.(aws|docker|huggingface|kube|ssh|netrc|pypirc|git-credentials)$`)

// privateKey matches a key in the formats PEM, OpenSSH, PGP and PuTTY, also in a JSON string, and in a kubeconfig. Code that only
// names a format has no key data.
var privateKey = regexp.MustCompile(
	`(?s)(PRIVATE KEY( BLOCK)?-----.{0,300}|client-key-data\W{1,20})[A-Za-z0-9+/]{60}|^PuTTY-User-Key-File-`)

// keyMarkers spare most files the slow regular expression.
var keyMarkers = []string{"PRIVATE KEY", "client-key-data", "PuTTY"}

// A file is searched in parts, which overlap by more than the length of a match.
const partSize, partOverlap = 64 << 10, 2 << 10

// skipKeys removes the files that have a private key.
func (f *Folder) skipKeys() {
	buffer := make([]byte, partSize)
	f.Entries = slices.DeleteFunc(f.Entries, func(e tarfile.Entry) bool {
		isKey := e.Info.Mode().IsRegular() && hasPrivateKey(e.Path, buffer)
		if isKey {
			f.Skipped[isCredential] = append(f.Skipped[isCredential], e.Name)
		}
		return isKey
	})
}

// hasPrivateKey reports whether a file has a private key anywhere. Pack reports a file that cannot be read.
func hasPrivateKey(path string, buffer []byte) bool {
	file, err := os.Open(path)
	if err != nil {
		return false
	}
	defer file.Close()
	for offset := int64(0); err == nil; offset += partSize - partOverlap {
		var n int
		n, err = file.ReadAt(buffer, offset)
		part := buffer[:n]
		if offset == 0 {
			if isBinaryKey(part) {
				return true
			}
			part = userfile.Content(part)
		}
		if hasTextKey(part) {
			return true
		}
	}
	return false
}

func isBinaryKey(data []byte) bool {
	_, notPKCS1 := x509.ParsePKCS1PrivateKey(data)
	_, notPKCS8 := x509.ParsePKCS8PrivateKey(data)
	_, notEC := x509.ParseECPrivateKey(data)
	return notPKCS1 == nil || notPKCS8 == nil || notEC == nil
}

func hasTextKey(data []byte) bool {
	return slices.ContainsFunc(keyMarkers, func(marker string) bool { return bytes.Contains(data, []byte(marker)) }) && privateKey.Match(data)
}
