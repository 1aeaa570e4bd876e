package store

import (
	"cmp"
	"context"
	"strings"

	"muster.sh/muster/internal/registryapi"
)

// ownerFile holds "CLUSTER/NAMESPACE", the UIDs of a project's owner. Backups omit it.
const ownerFile = "/owner"

// Owner distinguishes a namespace from an earlier namespace with the same name.
type Owner struct {
	// Cluster is the UID of the namespace kube-system.
	Cluster string
	// Namespace is the namespace's UID, and Predecessor is the value of its registryapi.ImagesOfAnnotation.
	Namespace, Predecessor string
}

// Claim records the owner of a project, unless another namespace of the same cluster owns it. A project without an owner, or
// from another cluster, is the result of an upgrade or a restore. Any process may call Claim.
func (p *Project) Claim(ctx context.Context, o Owner) error {
	if p.owner.Load() == o {
		return nil
	}
	stored, err := p.files.GetContent(ctx, ownerFile)
	if ignoreMissing(err) != nil {
		return err
	}
	if uid, found := strings.CutPrefix(string(stored), o.Cluster+"/"); found && uid != o.Namespace && uid != o.Predecessor {
		return conflict("the images of %s belong to a deleted namespace with the same name: to take them over, ask an administrator "+
			"to run kubectl annotate namespace %[1]s --overwrite %s=%s", p.name, registryapi.ImagesOfAnnotation, uid)
	}
	// Pulls must continue on a full volume, so the next request repeats a failed write.
	if owner := o.Cluster + "/" + cmp.Or(o.Predecessor, o.Namespace); owner == string(stored) ||
		p.files.PutContent(ctx, ownerFile, []byte(owner)) == nil {
		p.owner.Store(o)
	}
	return nil
}
