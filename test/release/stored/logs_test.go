package stored

import (
	"testing"
	"time"

	"muster.sh/muster/internal/pod/logrow"
)

func TestLogRowsOpen(t *testing.T) {
	var rows []map[string]string
	decodeFile(t, "testdata/4b7bad1f/log-rows.json", &rows)
	at := time.Date(2026, 1, 1, 12, 0, 0, 0, time.UTC)
	for i, want := range []logrow.Line{
		{Text: "started\n", Time: at},
		{Text: "\xff\n", Time: at.Add(-time.Millisecond), Index: 1},
		{Placeholder: true, Time: at, Index: 2},
	} {
		if got, ok := logrow.Decode(rows[i], at); !ok || got != want {
			t.Errorf("row %d is %+v, want %+v", i, got, want)
		}
	}
	for _, field := range []string{
		logrow.NamespaceField, logrow.PodField, logrow.ContainerField, logrow.NodeField, logrow.UIDField,
		logrow.CreatedField, logrow.RestartsField, logrow.OutputField, logrow.LabelPrefix + "app",
	} {
		if rows[0][field] == "" {
			t.Errorf("queries use the field %s, which stored rows lack", field)
		}
	}
}
