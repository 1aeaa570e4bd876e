// Package sparkimage determines the Spark version of an image, for requests that have no version field.
package sparkimage

import (
	"fmt"
	"net/http"
	"path"
	"regexp"
	"strings"

	"muster.sh/muster/internal/spark/defaults"
	"muster.sh/muster/notebooks-api/problem"
)

// Key is the setting that names the image. VersionKey sets the Spark version if the image's tag does not contain it.
// Only Key is a setting of Spark itself.
const (
	Key        = defaults.ImageKey
	VersionKey = defaults.VersionKey
)

var release = regexp.MustCompile(`^[^0-9]*([0-9]+\.[0-9]+(\.[0-9]+)?)`)

// Version returns the Spark version from conf, or else from the image's tag.
func Version(image string, conf map[string]string) (string, error) {
	if configured := conf[VersionKey]; configured != "" {
		return configured, nil
	}
	if image == "" {
		return "", problem.New(http.StatusBadRequest, "no Spark image is configured",
			"Set "+Key+" in conf, or ask an administrator to set a default in api.sparkConf of Muster's chart.")
	}
	_, tag, _ := strings.Cut(path.Base(image), ":")
	if found := release.FindStringSubmatch(tag); found != nil {
		return found[1], nil
	}
	return "", problem.New(http.StatusBadRequest, fmt.Sprintf("cannot determine the Spark version from the image name %.100s", image),
		"Set "+VersionKey+" in conf to a value such as 4.0.4.")
}
