//go:build !nomuster && !demo

package main

import nodes "muster.sh/muster/node/run"

func init() {
	programs["muster-node"] = func(args []string) int { return run(nodes.NewCommand(), args) }
}
