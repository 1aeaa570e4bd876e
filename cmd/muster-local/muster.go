//go:build !nomuster

package main

import (
	api "muster.sh/muster/notebooks-api/run"
	operators "muster.sh/muster/operators/run"
	scheduler "muster.sh/muster/scheduler/run"
)

func init() {
	programs["muster-scheduler"] = func(args []string) int { return run(scheduler.NewCommand(), args) }
	programs["muster-operators"] = func(args []string) int { return run(operators.NewCommand(), args) }
	programs["muster-api"] = func(args []string) int { return run(api.NewCommand(), args) }
}
