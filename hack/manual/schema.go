package main

import (
	"encoding/json"
	"fmt"
	"strings"
)

// schema is the part of an OpenAPI schema that the pages show.
type schema struct {
	Type        any // a name, or a list of a name and "null"
	Description string
	Enum        []any
	Default     json.RawMessage
	Items       *schema
	Properties  map[string]schema
	Required    []string
	IntOrString bool `json:"x-kubernetes-int-or-string"`
}

// typeName describes the permitted values and the default.
func (s schema) typeName(required bool) string {
	name := fmt.Sprint(s.Type)
	switch {
	case s.Items != nil:
		name = "list of " + s.Items.typeName(false)
	case s.IntOrString:
		name = "integer or string"
	case len(s.Enum) > 0:
		var values []string
		for _, value := range s.Enum {
			if value != "" {
				values = append(values, code(fmt.Sprint(value)))
			}
		}
		name = strings.Join(values, ", ")
	}
	switch {
	case s.Default != nil:
		return name + "; default " + code(strings.Trim(words(string(s.Default)), `"`))
	case required:
		return name + "; required"
	}
	return name
}
