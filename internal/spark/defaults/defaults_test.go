package defaults

import (
	"context"
	"errors"
	"maps"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"
)

func read(t *testing.T, files map[string]map[string]string, own string) (Set, error) {
	t.Helper()
	return Read(t.Context(), func(_ context.Context, name types.NamespacedName) (*corev1.ConfigMap, error) {
		if data, found := files[name.String()]; found {
			return &corev1.ConfigMap{Data: data}, nil
		}
		return nil, apierrors.NewNotFound(corev1.Resource("configmaps"), name.Name)
	}, "team", own)
}

func TestNarrowerDefaultsOverrideWiderOnes(t *testing.T) {
	got, err := read(t, map[string]map[string]string{
		"kube-public/" + ConfigMap: {File: "a 1\nb 1\nc 1\nd 1\nspark.version 4.0", "team." + File: "b=2", "other." + File: "a=9"},
		"team/" + ConfigMap:        {File: "\ufeffc 3 \r\nd 3\r\n" + ImageKey + " mine"},
		"team/own":                 {File: "d 4"},
	}, "own")
	cluster, team := "ConfigMap kube-public/"+ConfigMap, "ConfigMap team/"+ConfigMap
	want := Set{
		"a": {"1", cluster, true}, "b": {"2", cluster + " for namespace team", true}, "c": {"3", team, false}, ImageKey: {"mine", team, false},
		"d": {"4", "ConfigMap team/own", false},
	}
	if err != nil || !maps.Equal(got, want) {
		t.Errorf("got %v and the error %v", got, err)
	}
}

func TestMistakesAreNotSkipped(t *testing.T) {
	if _, err := read(t, map[string]map[string]string{"team/" + ConfigMap: {"defaults.conf": "a 1"}}, ""); !errors.Is(err, ErrInvalid) {
		t.Errorf("a wrong key: got %v", err)
	}
	if _, err := read(t, nil, "own"); !apierrors.IsNotFound(err) {
		t.Errorf("a missing sparkConfigMap: got %v", err)
	}
}
