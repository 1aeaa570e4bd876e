package restarts

import (
	"os"
	"path/filepath"
	"testing"

	"muster.sh/muster/internal/dev/slowtest"
	"muster.sh/muster/test/testcluster"
)

// alternatingScript runs muster-local of two versions in turn. Each version's scheduler continues the other's work, as
// in a rolling upgrade and its rollback.
const alternatingScript = `#!/bin/sh
echo >>"$0.turns"
[ $(($(wc -l <"$0.turns") % 2)) = 1 ] && exec "$MUSTER_TEST_OTHER" "$@"
exec "$MUSTER_LOCAL" "$@"
`

func TestGangsStayWholeWhileVersionsTakeTurns(t *testing.T) {
	if os.Getenv("MUSTER_TEST_OTHER") == "" {
		slowtest.SkipBecause(t, "needs another version's muster-local in MUSTER_TEST_OTHER: make suite NAME=upgrade builds one")
	}
	binary := filepath.Join(t.TempDir(), "taker")
	if err := os.WriteFile(binary, []byte(alternatingScript), 0o755); err != nil {
		t.Fatal(err)
	}
	scenario{gangs: 20, apps: 10, kills: 6, victims: []string{testcluster.MusterComponent}, binary: binary}.play(t)
}
