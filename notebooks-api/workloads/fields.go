package workloads

import (
	"cmp"
	"errors"
	"net/http"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/input/quantity"
	"muster.sh/muster/internal/input/userfile"
	"muster.sh/muster/internal/servicespec"
	"muster.sh/muster/internal/vm/vmspec"
	"muster.sh/muster/notebooks-api/problem"
)

// locate attributes a problem with a request to a field of its body, so that a form can show the problem at that field.
// It returns err unchanged if field is empty, or if the problem already has a location.
func locate(err error, field string) error {
	var p *problem.Problem
	if field == "" || !errors.As(err, &p) || len(p.Wrong) > 0 {
		return err
	}
	switch p.Status {
	case http.StatusBadRequest, http.StatusConflict, http.StatusUnprocessableEntity:
		p.Wrong = []problem.FieldError{{Location: "body." + field, Message: p.Title}}
	}
	return p
}

// bodyFields maps the prefixes of an object's field paths to the fields of a request. The API server reports the
// CRDs' rules for names at the path <nil>.
var bodyFields = [][2]string{
	{"<nil>", "name"}, {"metadata.name", "name"}, {"spec.image", "image"}, {"spec.queue", "queue"}, {"spec.hosts", "hosts"},
	{"spec.ports", "ports"}, {"spec.env", "env"}, {"spec.replicas", "replicas"}, {"spec.autoscaling", "maxReplicas"},
	{"spec.rollout.steps", "steps"}, {"spec.rollout.interval", "interval"}, {"spec.rollout.check", "check"}, {"spec.disk.size", "disk"},
}

// checksPolicy ends the name of the chart's ValidatingAdmissionPolicy for canary checks.
const checksPolicy = ".microservice-checks.muster.sh'"

// problemOf is like problem.Of, but also locates the first field that the API server has rejected.
func problemOf(err error) error {
	var status apierrors.APIStatus
	if errors.As(err, &status) && status.Status().Details != nil {
		for _, c := range status.Status().Details.Causes {
			// An admission policy cannot name a field. Its cause has the form "ValidatingAdmissionPolicy 'NAME' ...: MESSAGE".
			if _, rest, found := strings.Cut(c.Message, checksPolicy); found {
				_, why, _ := strings.Cut(rest, "spec.rollout.check: ")
				return locate(problem.New(http.StatusUnprocessableEntity, cmp.Or(why, c.Message), ""), "check")
			}
			for _, field := range bodyFields {
				if strings.HasPrefix(c.Field, field[0]) {
					return locate(problem.Of(err), field[1])
				}
			}
		}
	}
	return problem.Of(err)
}

// invalidServiceField returns the first option that is invalid on its own, in the order of Options.Set. It returns ""
// if there is none.
func invalidServiceField(o *servicespec.Options) string {
	for _, single := range []struct {
		field   string
		options servicespec.Options
	}{
		{"interval", servicespec.Options{Interval: o.Interval}},
		{"ports", servicespec.Options{Ports: o.Ports}},
		{"cpu", servicespec.Options{CPU: o.CPU}},
		{"memory", servicespec.Options{Memory: o.Memory}},
		{"env", servicespec.Options{Env: o.Env, Secrets: o.Secrets}},
	} {
		single.options.Image = "any"
		if single.options.Set(&v1alpha1.MicroserviceSpec{}) != nil {
			return single.field
		}
	}
	return ""
}

// invalidVMField returns the first option of a VM that is invalid, or "".
func invalidVMField(size vmspec.Size, keys []string) string {
	if _, err := quantity.Positive(size.CPU); size.CPU != "" && err != nil {
		return "cpu"
	}
	for _, field := range [][2]string{{"memory", size.Memory}, {"disk", size.Disk}} {
		if _, _, err := quantity.ParseSize(field[1]); field[1] != "" && err != nil {
			return field[0]
		}
	}
	for _, text := range keys {
		if _, err := userfile.PublicKeys([]byte(text)); err != nil {
			return "sshKeys"
		}
	}
	return ""
}
