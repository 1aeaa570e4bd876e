// muster-registry serves container images.
package main

import (
	"fmt"
	"os"

	_ "github.com/distribution/distribution/v3/registry/storage/driver/s3-aws" // images in S3

	"muster.sh/muster/registry/run"
)

func main() {
	if err := run.NewCommand().Execute(); err != nil {
		fmt.Fprintln(os.Stderr, "muster-registry:", err)
		os.Exit(1)
	}
}
