package sparkdist

import (
	v1 "github.com/google/go-containerregistry/pkg/v1"
)

// Paths in the image.
const (
	// AppPath holds the files of [Options.App].
	AppPath = "/opt/app"
	// DataPath holds the data sets.
	DataPath = "/opt/data"

	sparkHome      = "/opt/spark"
	jreHome        = "/opt/jre"
	workDir        = sparkHome + "/work-dir"
	entrypointPath = "/opt/entrypoint.sh"
	sparkUID       = 185 // the UID and GID in Spark's official images

	decommissionPath = "/opt/decom.sh" // the default of spark.kubernetes.decommission.script
)

// imageConfig is the container configuration of the image.
var imageConfig = v1.Config{
	Entrypoint: []string{entrypointPath},
	User:       "spark", // A name, as in Apache's image, so runAsNonRoot also needs runAsUser.
	WorkingDir: workDir,
	Env:        append([]string{"PATH=" + imagePath}, sparkEnv...),
}

// imagePath is the image's PATH. As in Apache's image, it omits Spark's scripts.
const imagePath = jreHome + "/bin:/usr/local/bin:/usr/bin:/bin"

// sparkEnv holds the environment variables of every image that contains Spark.
var sparkEnv = []string{
	"SPARK_HOME=" + sparkHome,
	"JAVA_HOME=" + jreHome,
	"LANG=C.UTF-8", // Without a locale, Java garbles non-ASCII arguments and file names.
}
