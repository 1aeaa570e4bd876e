#!/bin/bash
# The preStop hook that Spark gives executors if spark.decommission.enabled is set.
# On SIGPWR, an executor finishes its tasks, migrates its blocks and exits. The hook
# waits for that, because the kubelet sends SIGTERM as soon as the hook returns.
set -euo pipefail

executor=$(pgrep --oldest --exact java)
kill -s PWR "$executor"
exec tail --pid="$executor" --follow /dev/null
