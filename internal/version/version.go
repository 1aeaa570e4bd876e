// Package version reports the Muster release that a binary was built from.
package version

import (
	"cmp"
	"runtime/debug"
	"strings"
)

// Next is the version of the next release. "make generate" copies it to the chart.
const Next = "0.2.0"

// Stamp is the name of the variable that the linker sets to the release version with -X.
const Stamp = "muster.sh/muster/internal/version.stamped"

var stamped string

// Get returns the version of this binary, such as 0.1.0. For a binary built by "go install", that is the module
// version. For a binary built in a checkout, it is a development version.
func Get() string {
	return cmp.Or(stamped, moduleVersion(), Next+"-dev")
}

func moduleVersion() string {
	info, known := debug.ReadBuildInfo()
	if !known || info.Main.Version == "(devel)" {
		return ""
	}
	return strings.TrimPrefix(info.Main.Version, "v")
}
