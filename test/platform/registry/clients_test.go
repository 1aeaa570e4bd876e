package registry

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"muster.sh/muster/internal/dev/localcluster/toolchain"
	"muster.sh/muster/internal/dev/slowtest"
)

func TestOCIConformance(t *testing.T) {
	slowtest.Skip(t)
	tools, err := toolchain.Build(t.Context(), nil, toolchain.OCIConformance)
	r := newFixture(t).newReplica("--gc-interval=100ms")
	r.must(err)
	suite := exec.CommandContext(r.ctx, tools.Program(toolchain.OCIConformance, "conformance"))
	suite.Env = []string{
		"OCI_REGISTRY=" + r.address, "OCI_TLS=disabled", "OCI_REPO1=ann/one", "OCI_REPO2=ann/two", "OCI_USERNAME=robot",
		"OCI_PASSWORD=" + r.token("ann"), "OCI_RESULTS_DIR=" + t.ArtifactDir(), "OCI_API_BLOBS_UPLOAD_CANCEL=true",
		"OCI_API_REFERRER=false", "OCI_DATA_SHA512=false", // The registry supports neither.
	}
	output, err := suite.CombinedOutput()
	if t.Logf("%s", output); err != nil || !strings.Contains(string(output), "OCI Conformance Result: Pass") {
		t.Errorf("the suite has failed: %v", err)
	}
}

func TestSkopeo(t *testing.T) {
	slowtest.Skip(t)
	if _, err := exec.LookPath("skopeo"); err != nil {
		t.Skip("skopeo is not installed")
	}
	r := newFixture(t).newReplica()
	r.must(r.push(r.image(1, 50<<20), "ann/app:1", r.robot("ann")))
	skopeo := func(wantError string, args ...string) {
		t.Helper()
		command := exec.CommandContext(r.ctx, "skopeo", append([]string{"--insecure-policy", "--tls-verify=false"}, args...)...)
		command.Env = append(os.Environ(), "REGISTRY_AUTH_FILE="+r.dir+"/auth.json")
		if output, err := command.CombinedOutput(); (err == nil) != (wantError == "") || !strings.Contains(string(output), wantError) {
			t.Errorf("skopeo %s: %v: %s", args[0], err, output)
		}
	}
	local, remote := "oci:"+r.dir+"/local:1", "docker://"+r.address
	skopeo("", "login", "-u", "robot", "-p", r.token("ann"), r.address)
	skopeo("", "copy", remote+"/ann/app:1", local)
	skopeo("", "copy", local, remote+"/ann/copy:1")
	skopeo("", "list-tags", remote+"/ann/copy")
	skopeo("", "delete", remote+"/ann/copy:1")
	skopeo("does not have the permission to create", "copy", local, remote+"/bob/app:1")
	skopeo("uses 0 B of 4.0 MiB", "copy", "--dest-creds", "robot:"+r.token("bob"), local, remote+"/bob/app:1")
}
