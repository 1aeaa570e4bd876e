package plan

import (
	"slices"
	"testing"
)

func TestNestedLogDirectoriesShareAVolume(t *testing.T) {
	got := logDirs([]string{"/var/log/shop/a.log", "/var/log/b.log", "/var/log/c.log", "/var/logs/d.log"})
	if !slices.Equal(got, []string{"/var/log", "/var/logs"}) {
		t.Errorf("got %v", got)
	}
}
