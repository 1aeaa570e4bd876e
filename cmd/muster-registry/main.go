// muster-registry serves container images.
package main

import (
	"fmt"
	"os"

	"muster.sh/muster/registry/run"
)

func main() {
	if err := run.NewCommand().Execute(); err != nil {
		fmt.Fprintln(os.Stderr, "muster-registry:", err)
		os.Exit(1)
	}
}
