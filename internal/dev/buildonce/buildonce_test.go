package buildonce

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"testing"
)

func create(result string) error { return os.WriteFile(result, nil, 0o600) }

func TestABuildRemovesTheFilesOfAKilledBuild(t *testing.T) {
	cache := t.TempDir()
	work := filepath.Join(cache, ".building-program")
	if err := os.MkdirAll(filepath.Join(work, "program", "partial"), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := Ensure(t.Context(), filepath.Join(cache, "program"), create); err != nil {
		t.Fatal(err)
	}
	if exists(work) || !exists(filepath.Join(cache, "program")) {
		t.Error("want the result, and no temporary directory")
	}
}

func TestAFailedBuildIsRepeatedAndASuccessfulBuildIsNot(t *testing.T) {
	path, failure := filepath.Join(t.TempDir(), "tools", "program"), errors.New("failed")
	fail := func(result string) error { return errors.Join(create(result), failure) }
	if err := Ensure(t.Context(), path, fail); !errors.Is(err, failure) || exists(path) {
		t.Fatalf("a failed build returned %v, and its result exists: %t", err, exists(path))
	}
	if err := errors.Join(Ensure(t.Context(), path, create), Ensure(t.Context(), path, fail)); err != nil {
		t.Error(err)
	}
}

func TestAWaitForAnotherBuildEndsWithItsContext(t *testing.T) {
	path := filepath.Join(t.TempDir(), "program")
	canceled, cancel := context.WithCancel(t.Context())
	cancel()
	err := Ensure(t.Context(), path, func(result string) error {
		if err := Ensure(canceled, path, create); !errors.Is(err, context.Canceled) {
			t.Errorf("the second build returned %v", err)
		}
		return create(result)
	})
	if err != nil {
		t.Error(err)
	}
}
