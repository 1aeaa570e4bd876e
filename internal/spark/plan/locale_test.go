package plan

import (
	"slices"
	"testing"
)

func TestNonASCIIArgumentsGetAUTF8Locale(t *testing.T) {
	for spec, want := range map[string][]string{
		"spec: {arguments: [green]}":   nil,
		"spec: {arguments: [Grün 東京]}": {"C.UTF-8"},
		"spec: {arguments: [Grün], driver: {env: [{name: LANG, value: de_DE.UTF-8}]}}":         {"de_DE.UTF-8"},
		"spec: {arguments: [Grün], sparkConf: {spark.kubernetes.driverEnv.LANG: de_DE.UTF-8}}": {"de_DE.UTF-8"},
	} {
		var got []string
		for _, variable := range sparkContainer(&planned(t, spec).Driver.Spec).Env {
			if variable.Name == "LANG" {
				got = append(got, variable.Value)
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: LANG is %q, want %q", spec, got, want)
		}
	}
}
