package api

import (
	"testing"

	"muster.sh/muster/internal/dev/apifuzz"
	"muster.sh/muster/internal/dev/slowtest"
)

// answersAsDescribed runs the OpenAPI conformance requests of muster-api's unit tests against a real cluster.
func (s *fixture) answersAsDescribed(t *testing.T) {
	slowtest.Skip(t)
	apifuzz.Run(t, s.replicas[0], s.tokens["a"])
}
