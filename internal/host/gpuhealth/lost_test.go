package gpuhealth

import "testing"

func TestOnlyAGPUOffTheBusIsLost(t *testing.T) {
	for name, c := range map[string]struct {
		xid   uint64
		check Check
		want  bool
	}{
		"the driver reports XID 79":          {79, Check{Needs: "a reboot"}, true},
		"a check finds that the GPU is lost": {13, Check{Problem: "no response", Lost: true}, true},
		"the GPU needs a reset":              {48, Check{Needs: "a reset"}, false},
		"the library fails":                  {13, Check{Problem: "version mismatch"}, false},
		"the GPU is back":                    {79, Check{}, false},
	} {
		r := NewRecord()
		r.Fail(c.xid)
		if r.RecordCheck(c.check); r.Lost != c.want {
			t.Errorf("%s: got %+v", name, r.Health)
		}
	}
}
