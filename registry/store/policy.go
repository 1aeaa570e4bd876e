package store

import (
	"fmt"
	"net/http"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/dustin/go-humanize"

	"muster.sh/muster/internal/input/quantity"
	"muster.sh/muster/internal/registryapi"
)

// Policy holds the limits of a project.
type Policy struct {
	// Quota is the maximum size of the project's images in bytes, or zero for no limit.
	Quota int64
	// ImmutableTags are patterns in which * matches any text.
	ImmutableTags []string
}

// ParseQuota parses a size such as 50Gi, or 0 for no limit.
func ParseQuota(text string) (int64, error) {
	if strings.TrimSpace(text) == "0" {
		return 0, nil
	}
	size, _, err := quantity.ParseSize(strings.TrimSpace(text))
	return size.Value(), err
}

var tagPattern = regexp.MustCompile(`^[\w*][\w.*-]{0,127}$`)

// ParseImmutableTags parses a comma-separated list of patterns.
func ParseImmutableTags(text string) ([]string, error) {
	patterns := strings.Fields(strings.ReplaceAll(text, ",", " "))
	for _, pattern := range patterns {
		if !tagPattern.MatchString(pattern) {
			return nil, fmt.Errorf("invalid pattern %.140q: use tags in which * matches any text, such as v*,release-*", pattern)
		}
	}
	return patterns, nil
}

// attachmentTag matches the tags under which clients list the signatures of an image. Each new signature moves such a tag.
var attachmentTag = regexp.MustCompile(`^sha256-[0-9a-f]{64}(\.|$)`)

func (p Policy) isImmutable(tag string) bool {
	return !attachmentTag.MatchString(tag) && slices.ContainsFunc(p.ImmutableTags, func(pattern string) bool {
		matches, _ := path.Match(pattern, tag) // ParseImmutableTags accepts only valid patterns.
		return matches
	})
}

// Use lists the tags and digests of a project that one pod uses.
type Use []registryapi.Reference

// Refusal is an error whose message is meant for the caller.
type Refusal struct {
	Status int
	// Code is an error code of the OCI distribution specification.
	Code, Message string
}

// Error returns the message.
func (r *Refusal) Error() string { return r.Message }

// Refuse returns a Refusal.
func Refuse(status int, code, format string, args ...any) error {
	return &Refusal{status, code, fmt.Sprintf(format, args...)}
}

func conflict(format string, args ...any) error {
	return Refuse(http.StatusConflict, "DENIED", format, args...)
}

func tooLarge(format string, args ...any) error {
	return Refuse(http.StatusRequestEntityTooLarge, "DENIED", format, args...)
}

func errDiskFull() error {
	return tooLarge("the registry's volume is full: delete images, or ask an administrator to enlarge the volume")
}

func (p *Project) errQuota(policy Policy, more int64) error {
	return tooLarge("quota exceeded: project %s uses %s of %s, and the push adds at least %s; delete images (muster image list -n %[1]s), "+
		"or ask an administrator to raise the quota", p.name, formatSize(p.used()), formatSize(policy.Quota), formatSize(more))
}

func formatSize(bytes int64) string { return humanize.IBytes(uint64(bytes)) }
