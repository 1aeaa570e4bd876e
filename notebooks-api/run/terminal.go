package run

import (
	"context"

	"muster.sh/muster/notebooks-api/server"
	"muster.sh/muster/notebooks-api/terminal"
)

func newTerminal(_ context.Context, p *platform) (server.Part, error) {
	return terminal.New(terminal.Options{
		Jobs: p.jobs, Access: p.access, Passes: p.sessions, Config: p.callerConfig,
		Cluster: p.callerClients.Cluster, Objects: p.callerClients.Objects,
	}), nil
}
