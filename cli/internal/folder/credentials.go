package folder

import (
	"bytes"
	"crypto/x509"
	"os"
	"regexp"
	"slices"

	"muster.sh/muster/internal/input/userfile"
)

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

// hasPrivateKey reports whether a file has a private key anywhere. Pack reports a file that cannot be read.
func hasPrivateKey(path string) bool {
	file, err := os.Open(path)
	if err != nil {
		return false
	}
	defer file.Close()
	part := make([]byte, partSize)
	for offset := int64(0); ; offset += partSize - partOverlap {
		n, err := file.ReadAt(part, offset)
		isKeyFile := offset == 0 && (isBinaryKey(part[:n]) || hasTextKey(userfile.Content(part[:n])))
		if isKeyFile || hasTextKey(part[:n]) {
			return true
		}
		if err != nil {
			return false
		}
	}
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
