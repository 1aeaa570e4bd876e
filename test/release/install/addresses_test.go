package install

import (
	"slices"
	"strings"
	"testing"

	"muster.sh/muster/internal/dev/localcluster"
	"muster.sh/muster/test/testcluster"
)

func TestHelmRefusesAPoolWithoutTheAssignedAddresses(t *testing.T) {
	if testing.Short() {
		t.Skip("starts a whole cluster: not with -short")
	}
	ctx := testcluster.Within(t, timeout)
	u := newUser(ctx, t, up(ctx, t, localcluster.Spec{}))
	u.kubectl("create", "service", "loadbalancer", "shop", "--tcp=80")
	u.kubectl("annotate", "service/shop", "metallb.io/ip-allocated-from-pool=default")
	u.kubectl("patch", "service/shop", "--subresource=status", "-p", `{"status": {"loadBalancer": {"ingress": [{"ip": "192.0.2.9"}]}}}`)
	for _, test := range []struct {
		addresses, keep string
		refused         bool
	}{
		{"192.0.2.8/30", "true", false}, {"192.0.2.1-192.0.2.8", "true", true}, {"192.0.2.1-192.0.2.8", "false", false},
	} {
		_, err := u.run(u.helm, slices.Concat([]string{
			"template", "muster", today, "--dry-run=server", "--namespace", namespace,
			"--set", "crds.enabled=false,loadBalancer.addresses={" + test.addresses + "},loadBalancer.keepAssigned=" + test.keep,
		}, values)...)
		if (err != nil) != test.refused || err != nil && !strings.Contains(err.Error(), "default/shop (192.0.2.9)") {
			t.Errorf("%+v: got %v", test, err)
		}
	}
}
