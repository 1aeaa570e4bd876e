package flavors

import "testing"

func TestAllJobsEndWithFlavors(t *testing.T) {
	if submitted, ended := run(256, 0.7, true); submitted == 0 || ended != submitted {
		t.Errorf("%d of %d jobs have ended", ended, submitted)
	}
}
