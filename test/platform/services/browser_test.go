package services

import (
	"context"
	"fmt"
	"testing"
	"time"

	authenticationv1 "k8s.io/api/authentication/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/internal/dev/localcluster"
	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/test/testcluster"
)

// owners has a namespace with an owner and a viewer, and a volume for the disk of the owner's VM.
const owners = `
{apiVersion: v1, kind: Namespace, metadata: {name: ann}}
---
{apiVersion: v1, kind: ServiceAccount, metadata: {namespace: ann, name: owner}}
---
{apiVersion: v1, kind: ServiceAccount, metadata: {namespace: ann, name: viewer}}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {namespace: ann, name: owner}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: edit}
subjects: [{kind: ServiceAccount, namespace: ann, name: owner}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {namespace: ann, name: viewer}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: view}
subjects: [{kind: ServiceAccount, namespace: ann, name: viewer}]
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: box-disk}
spec:
  capacity: {storage: 10Gi}
  accessModes: [ReadWriteOnce]
  hostPath: {path: %q}
  claimRef: {namespace: ann, name: box-disk}
`

func TestAnOwnerRunsServicesAndVMsInABrowser(t *testing.T) {
	slowtest.Skip(t)
	ctx, disk := testcluster.Within(t, 20*time.Minute), t.TempDir()
	c := testcluster.StartReal(ctx, t, testcluster.RealSpec{
		Nodes: 1, CPUs: 4, Operators: true, API: true, Gateway: true,
		SharedFolders: []string{disk}, Manifest: fmt.Appendf(nil, owners, disk),
	})
	s := &fixture{t, c, ctx}
	for _, build := range []func(context.Context) (string, error){localcluster.ShellImage, localcluster.MachineImage} {
		image, err := build(ctx)
		s.must(err)
		s.must(c.LoadImage(ctx, image))
	}
	token := func(account string) string {
		accounts := c.Client().CoreV1().ServiceAccounts("ann")
		issued, err := accounts.CreateToken(ctx, account, &authenticationv1.TokenRequest{}, metav1.CreateOptions{})
		s.must(err)
		return issued.Status.Token
	}
	testcluster.Browse(ctx, t, "owner.spec.ts", c.APIURL(), token("owner"), "MUSTER_TOKEN_VIEWER="+token("viewer"))
	testcluster.Browse(ctx, t, "servers.spec.ts", c.APIURL(), token("owner"))
}
