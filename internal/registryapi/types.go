// Package registryapi defines the management API of muster-registry, and a client for it. The registry serves this API
// as an aggregated Kubernetes API, so callers authenticate with their kubeconfig.
package registryapi

import (
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/runtime/schema"
)

// GroupVersion is the API group and version that the registry serves.
var GroupVersion = schema.GroupVersion{Group: "registry.muster.sh", Version: "v1alpha1"}

// The resources that RBAC rules name. They are not stored in etcd.
var (
	// Repositories is namespaced. The verbs are get (pull), create (push), list and delete.
	Repositories = GroupVersion.WithResource("repositories").GroupResource()
	// Caches is cluster-scoped. The verb get allows pulls through a pull-through cache.
	Caches = GroupVersion.WithResource("caches").GroupResource()
	// Logins is cluster-scoped. The verb create returns a password for the registry.
	Logins = GroupVersion.WithResource("logins").GroupResource()
	// AuditEvents is namespaced. The verb list reads the audit log from muster-api, and create adds to it.
	AuditEvents = GroupVersion.WithResource("auditevents").GroupResource()
)

// Annotations of a Namespace that override the registry's defaults for the namespace's project.
const (
	// QuotaAnnotation is a quantity such as 50Gi. Zero means no limit.
	QuotaAnnotation = "registry.muster.sh/quota"
	// ImmutableTagsAnnotation is a comma-separated list of patterns, such as v*,release-*.
	ImmutableTagsAnnotation = "registry.muster.sh/immutable-tags"
	// ImagesOfAnnotation holds the UID of a deleted namespace whose images this namespace takes over.
	ImagesOfAnnotation = "registry.muster.sh/images-of"
)

// PullSecret is the name of the Secret with which the pods of a namespace pull from the registry.
const PullSecret = "muster-registry-pull"

// ResourceName returns the name by which RBAC rules and API paths refer to a repository of a project. Kubernetes names
// cannot contain slashes, so a plus sign replaces each slash.
func ResourceName(repository string) string { return strings.ReplaceAll(repository, "/", "+") }

// ImageProject lists the images of one namespace.
type ImageProject struct {
	Host          string          `json:"host" doc:"The registry's host. The name of an image starts with HOST/NAMESPACE/."`
	Namespace     string          `json:"namespace"`
	UsedBytes     int64           `json:"usedBytes" doc:"The total size of the images. A layer that several images share counts once."`
	QuotaBytes    int64           `json:"quotaBytes" doc:"The limit for usedBytes, or 0 if there is no limit."`
	ImmutableTags []string        `json:"immutableTags" nullable:"false" doc:"Patterns of the tags that cannot be overwritten or deleted."`
	Images        []RegistryImage `json:"images" nullable:"false" doc:"Sorted by repository, and then from newest to oldest."`
	Warning       string          `json:"warning,omitempty" doc:"Why the project accepts no pushes, such as an invalid annotation."`
}

// RegistryImage is an image or another artifact. The platforms of a multi-platform image are not listed separately.
type RegistryImage struct {
	Repository string    `json:"repository" doc:"The repository within the project, such as trainer or tools/lint."`
	Digest     string    `json:"digest"`
	Tags       []string  `json:"tags" nullable:"false" doc:"Empty if the image was pushed by digest, or its tags have moved to other images."`
	SizeBytes  int64     `json:"sizeBytes" doc:"The compressed size, including layers that other images share."`
	Pushed     time.Time `json:"pushed"`
	Pods       int       `json:"pods" doc:"The number of pending and running pods that use the image, in all namespaces."`
	Immutable  bool      `json:"immutable" doc:"Whether the image has an immutable tag."`
}

// ImageDeletion is the result of deleting a tag or an image.
type ImageDeletion struct {
	Digest        string   `json:"digest"`
	RemainingTags []string `json:"remainingTags" nullable:"false" doc:"The image's other tags. If there are any, only the tag was deleted."`
	FreedBytes    int64    `json:"freedBytes" doc:"The amount by which the project's usage has decreased."`
}

// RegistryLogin holds credentials for "docker login". They are valid only for the registry.
type RegistryLogin struct {
	Host     string    `json:"host"`
	User     string    `json:"user" doc:"The Kubernetes user whose permissions apply."`
	Username string    `json:"username"`
	Password string    `json:"password"`
	Expires  time.Time `json:"expires"`
}

// The actions of an [ImageAuditEvent].
const (
	Pull   = "pull"
	Push   = "push"
	Delete = "delete"
)

// ImageAuditEvent records a push, pull or deletion, or the denial of such a request.
type ImageAuditEvent struct {
	ID      string    `json:"id" format:"uuid"`
	Time    time.Time `json:"time"`
	User    string    `json:"user" maxLength:"1024"`
	Action  string    `json:"action" enum:"pull,push,delete"`
	Project string    `json:"project" maxLength:"253" doc:"The namespace, or the name of a pull-through cache, such as docker.io."`
	Image   string    `json:"image" maxLength:"1024" doc:"The repository within the project, with the tag and the digest if they are known, such as trainer:v2@sha256:1a2b."`
	Status  int       `json:"status" minimum:"200" maximum:"599" doc:"The HTTP status. 403 means that a permission was missing, 409 that the tag is immutable or the image is in use, and 413 that the quota or the disk was full."`
}

// ImageAuditLog is a list of events.
type ImageAuditLog struct {
	Items     []ImageAuditEvent `json:"items" nullable:"false" maxItems:"500"`
	Truncated bool              `json:"truncated,omitempty" doc:"True if the project has reached its limit, so that its oldest events are deleted early."`
}

// AuditPath is the path at which muster-api accepts and lists audit events.
const AuditPath = "/v1/images/audit"
