package store

import (
	"cmp"
	"context"
	"io"
	"strings"

	"muster.sh/muster/internal/registryapi"
)

const (
	// ownerFile holds "CLUSTER/NAMESPACE", the UIDs of a project's owner.
	ownerFile = "/owner"
	// anyCluster is the cluster of an owner that comes from a backup.
	anyCluster = "*"
)

// Owner distinguishes a namespace from an earlier namespace with the same name.
type Owner struct {
	// Cluster is the UID of the namespace kube-system.
	Cluster string
	// Namespace is the namespace's UID, and Predecessor is the value of its registryapi.ImagesOfAnnotation.
	Namespace, Predecessor string
}

// Claim records the owner of a project, unless another namespace owns it. A project without an owner is the result of an upgrade.
// An owner in another cluster means that the volume or bucket has moved, and counts only against a namespace from a backup. Any
// process may call Claim.
func (p *Project) Claim(ctx context.Context, o Owner) error {
	if p.owner.Load() == o {
		return nil
	}
	stored, err := p.files.GetContent(ctx, ownerFile)
	if ignoreMissing(err) != nil {
		return err
	}
	cluster, uid, isOwned := strings.Cut(string(stored), "/")
	isComparable := cluster == o.Cluster || cluster == anyCluster || o.Predecessor != ""
	if isOwned && isComparable && uid != o.Namespace && uid != o.Predecessor {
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

// restoreOwner gives a project to the namespace in the owner file of a backup. That file is the first of its project.
func (p *Project) restoreOwner(ctx context.Context, saved io.Reader) error {
	text, err := io.ReadAll(io.LimitReader(saved, 1<<10))
	if err != nil {
		return err
	}
	_, uid, _ := strings.Cut(string(text), "/")
	if stored, err := p.files.GetContent(ctx, ownerFile); ignoreMissing(err) != nil || strings.HasSuffix(string(stored), "/"+uid) {
		return err
	}
	return p.files.PutContent(ctx, ownerFile, []byte(anyCluster+"/"+uid))
}
