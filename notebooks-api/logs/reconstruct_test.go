package logs

import (
	"strings"
	"testing"
	"time"

	"muster.sh/muster/internal/pod/logrow"
)

func TestOriginalLinesAreReconstructed(t *testing.T) {
	at := time.Date(2030, 12, 21, 17, 8, 13, 5000, time.UTC)
	for _, c := range []struct {
		fields map[string]string
		want   string
	}{
		{map[string]string{"_msg": "stored order=ZX81 <b>", logrow.PodField: "p"}, "stored order=ZX81 <b>"},
		{map[string]string{"_msg": "stored", "order": "ZX81", "n": "5", "who": "<b>"}, `{"msg":"stored","n":5,"order":"ZX81","who":"<b>"}`},
		{map[string]string{"_msg": noMessage + "; see", "order": "ZX81"}, `{"order":"ZX81"}`},
		{map[string]string{"_msg": noMessage, logrow.PodField: "p"}, `{}`},
		{map[string]string{"_msg": noMessage, "message": "load failed", "_id": "7"}, `{"_id":7,"message":"load failed"}`},
		{map[string]string{"_msg": noMessage, "a": "null", "b": "{}", "c": " 1", "d": "[1]"}, `{"a":"null","b":"{}","c":" 1","d":[1]}`},
		{map[string]string{"_msg": "first", "msg": "second"}, `{"message":"first","msg":"second"}`},
		{map[string]string{"_msg": "Created device", "level": "INFO", "thread_id": "42", "source_line": "gpu.cc:1"}, "I1221 17:08:13.000005 42 gpu.cc:1] Created device"},
	} {
		if got, rebuilt := reconstruct(c.fields, at); got != c.want || rebuilt != (got != c.fields["_msg"]) {
			t.Errorf("%v is formatted as %s (rebuilt: %t), want %s", c.fields, got, rebuilt, c.want)
		}
	}
	for _, invalid := range []string{"victoria-logs:9428", "ftp://logs", "http://"} {
		if _, err := NewStore(invalid); err == nil || !strings.Contains(err.Error(), "http://muster-logs:9428") {
			t.Errorf("%s: %v", invalid, err)
		}
	}
}
