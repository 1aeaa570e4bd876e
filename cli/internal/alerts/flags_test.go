package alerts

import (
	"strings"
	"testing"

	"github.com/spf13/cobra"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/api/v1alpha1"
)

func TestAnInvalidSettingIsReportedAtItsFlag(t *testing.T) {
	for flags, want := range map[string]string{
		"--metric memory --above 1Gi":                    "",
		"--metric memory --below plenty":                 "--below: ",
		"--metric memory":                                "--above or --below: ",
		"--metric memroy --above 1":                      "--metric: ",
		"--metric memory --above 1Gi --for 1M":           "--for: ",
		"--metric memory --above 1Gi --selector a=(":     "--selector: ",
		"--metric memory --above 1Gi --aggregation most": "--aggregation: ",
		"--metric memory --above 1Gi --below 2Gi":        "a rule has one threshold",
	} {
		cmd := &cobra.Command{}
		addRuleFlags(cmd)
		if err := cmd.ParseFlags(strings.Fields(flags)); err != nil {
			t.Fatal(err)
		}
		o, err := optionsOf(cmd, nil)
		if err == nil {
			err = withFlagName(cmd, o.Apply(&v1alpha1.AlertRule{ObjectMeta: metav1.ObjectMeta{Name: "rule"}}))
		}
		if (err == nil) != (want == "") || err != nil && !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", flags, err, want)
		}
	}
}
