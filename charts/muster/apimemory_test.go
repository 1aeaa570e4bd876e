package chart_test

import "testing"

func TestGOMEMLIMITFollowsTheAPIMemoryLimit(t *testing.T) {
	for name, c := range map[string]struct{ set, limit, goLimit string }{
		"by default":                {`api.replicas=1`, "1Gi", "921MiB"},
		"with a fraction":           {`api.resources.limits.memory="1.5Gi"`, "1536Mi", "1382MiB"},
		"with a number":             {`api.resources.limits.memory=2000000000`, "2G", "1716MiB"},
		"with a larger request":     {`api.resources.requests.memory="2Gi"`, "2Gi", "1843MiB"},
		"with GOMEMLIMIT in env":    {`api.env=[{"name":"GOMEMLIMIT","value":"700MiB"}]`, "1Gi", "700MiB"},
		"with values without limit": {`api.resources.limits=null`, "0", ""},
		"without resources":         {`api.resources=null`, "0", ""},
	} {
		container := renderPart(t, "api", `api.enabled=true`, c.set).deployment.Spec.Template.Spec.Containers[0]
		goLimit := ""
		for _, variable := range container.Env {
			if variable.Name == "GOMEMLIMIT" {
				goLimit += variable.Value
			}
		}
		if limit := container.Resources.Limits.Memory().String(); limit != c.limit || goLimit != c.goLimit {
			t.Errorf("%s: the limit is %s and GOMEMLIMIT is %q, want %s and %q", name, limit, goLimit, c.limit, c.goLimit)
		}
	}
}
