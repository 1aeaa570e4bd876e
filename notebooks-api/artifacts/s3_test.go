package artifacts

import (
	"os/exec"
	"strings"
	"testing"

	_ "gocloud.dev/blob/s3blob"

	"muster.sh/muster/internal/dev/s3test"
	"muster.sh/muster/internal/dev/slowtest"
)

// The test uses an S3-compatible server that stores buckets in directories.
func TestFilesAreKeptInS3(t *testing.T) {
	slowtest.Skip(t)
	bucket := "s3://files?region=us-east-1&use_path_style=true&endpoint=" + s3test.Start(t, "files")
	keepNamesAndContent(t, bucket)
	keepFilesInUse(t, bucket)
}

// This package does not import the S3 driver, because the local cluster compiles faster without it.
func TestServerImportsS3Driver(t *testing.T) {
	imports, err := exec.CommandContext(t.Context(), "go", "list", "-f", `{{join .Imports "\n"}}`, "../../cmd/muster-api").CombinedOutput()
	if err != nil || !strings.Contains(string(imports), "gocloud.dev/blob/s3blob") {
		t.Errorf("muster-api imports %s (%v)", imports, err)
	}
}
