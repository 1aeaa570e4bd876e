// Package yamltext writes values that contain users' text as YAML.
package yamltext

import (
	"encoding/json"

	yaml "go.yaml.in/yaml/v2"
	kubejson "k8s.io/apimachinery/pkg/util/json"
)

// Marshal is like Marshal of sigs.k8s.io/yaml. That function parses JSON as YAML, and so fails on characters that only JSON allows.
func Marshal(value any) ([]byte, error) {
	text, err := json.Marshal(value)
	if err != nil {
		return nil, err
	}
	var plain any
	if err := kubejson.Unmarshal(text, &plain); err != nil {
		return nil, err
	}
	return yaml.Marshal(plain)
}
