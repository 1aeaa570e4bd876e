package folder

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"pgregory.net/rapid"
)

func TestAKeyIsFoundAnywhereInAFile(t *testing.T) {
	data, path := strings.Repeat("QUJD", 16), filepath.Join(t.TempDir(), "file")
	isKey := map[string]bool{
		"-----BEGIN PRIVATE KEY-----\n" + data: true, "client-key-data: " + data: true, `"client-key-data": "` + data: true,
		"-----BEGIN CERTIFICATE-----\n" + data: false, `header = "-----BEGIN PRIVATE KEY-----"`: false, "client-key-data: $KEY": false,
	}
	rapid.Check(t, func(t *rapid.T) {
		before := rapid.IntRange(1, 3).Draw(t, "parts")*(partSize-partOverlap) + rapid.IntRange(-200, partOverlap+200).Draw(t, "offset")
		for text, want := range isKey {
			if err := os.WriteFile(path, []byte(strings.Repeat(" ", before)+text+"\n"), 0o600); err != nil {
				t.Fatal(err)
			}
			if got := hasPrivateKey(path, make([]byte, partSize)); got != want {
				t.Fatalf("%q after %d bytes: got %t", text, before, got)
			}
		}
	})
}
