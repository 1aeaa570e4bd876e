package sparkdist

import (
	"fmt"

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
	sparkUID       = 185 // the UID in Spark's official images

	decommissionPath = "/opt/decom.sh" // the default of spark.kubernetes.decommission.script
)

// imageConfig is the container configuration of the image.
var imageConfig = v1.Config{
	Entrypoint: []string{entrypointPath},
	User:       fmt.Sprint(sparkUID),
	WorkingDir: workDir,
	Env: []string{
		"PATH=" + jreHome + "/bin:" + sparkHome + "/bin:/usr/local/bin:/usr/bin:/bin",
		"SPARK_HOME=" + sparkHome,
		"JAVA_HOME=" + jreHome,
		"PYSPARK_PYTHON=python3",
		"LANG=C.UTF-8", // Without a locale, Java garbles non-ASCII arguments and file names.
	},
}
