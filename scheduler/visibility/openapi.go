package visibility

import (
	"net/http"
	"reflect"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"muster.sh/muster/api/visibility/v1alpha1"
)

// kinds maps kind names to their Go types.
var kinds = map[string]any{
	"Gang": v1alpha1.Gang{}, "Queue": v1alpha1.Queue{}, "Node": v1alpha1.Node{}, "Window": v1alpha1.Window{}, "WhatIf": v1alpha1.WhatIf{},
}

// openAPI returns the API's OpenAPI 2 document. The API server merges this document into the cluster's OpenAPI
// document, which "kubectl explain" reads. The API server logs errors if the document is missing.
func openAPI() map[string]any {
	paths, definitions := map[string]any{}, map[string]any{}
	for _, r := range resources {
		kind := map[string]any{"group": r.Group, "version": r.Version, "kind": r.Kind}
		schema := schemaOf(reflect.TypeOf(kinds[r.Kind]))
		schema["x-kubernetes-group-version-kind"] = []any{kind}
		definitions["sh.muster.visibility."+r.Version+"."+r.Kind] = schema

		operation := map[string]any{
			"operationId": r.Verbs[0] + r.Kind, "produces": []string{"application/json"}, "x-kubernetes-group-version-kind": kind,
			"responses": map[string]any{"200": map[string]any{
				"description": http.StatusText(http.StatusOK),
				"schema":      map[string]any{"$ref": "#/definitions/sh.muster.visibility." + r.Version + "." + r.Kind},
			}},
		}
		path, method := root, "get"
		var parameters []any
		if r.Namespaced {
			path += "/namespaces/{namespace}"
			parameters = append(parameters, inPath("namespace"))
		}
		path += "/" + r.Name
		if r.Verbs[0] == "create" {
			method = "post"
		} else {
			path += "/{name}"
			parameters = append(parameters, inPath("name"))
		}
		paths[path] = map[string]any{method: operation, "parameters": parameters}
	}
	return map[string]any{
		"swagger": "2.0", "info": map[string]any{"title": "muster-scheduler", "version": v1alpha1.GroupVersion.Version},
		"paths": paths, "definitions": definitions,
	}
}

func inPath(name string) map[string]any {
	return map[string]any{"name": name, "in": "path", "type": "string", "required": true}
}

// schemaOf returns the schema of a type. It expands the fields of Muster's structs only, because Kubernetes types are
// documented elsewhere.
func schemaOf(t reflect.Type) map[string]any {
	switch t.Kind() {
	case reflect.Pointer:
		return schemaOf(t.Elem())
	case reflect.Slice:
		return map[string]any{"type": "array", "items": schemaOf(t.Elem())}
	case reflect.Map:
		return map[string]any{"type": "object", "additionalProperties": schemaOf(t.Elem())}
	case reflect.String:
		return map[string]any{"type": "string"}
	case reflect.Bool:
		return map[string]any{"type": "boolean"}
	case reflect.Float64:
		return map[string]any{"type": "number"}
	case reflect.Struct:
	default:
		return map[string]any{"type": "integer"}
	}
	out := map[string]any{"type": "object"}
	switch {
	case t == reflect.TypeFor[time.Time](), t == reflect.TypeFor[metav1.Time]():
		return map[string]any{"type": "string", "format": "date-time"}
	case strings.HasPrefix(t.PkgPath(), "muster.sh/"):
		properties := map[string]any{}
		addFields(properties, t)
		out["properties"] = properties
	}
	return out
}

func addFields(properties map[string]any, t reflect.Type) {
	for field := range t.Fields() {
		switch name, _, _ := strings.Cut(field.Tag.Get("json"), ","); {
		case field.Type == reflect.TypeFor[metav1.TypeMeta]():
			addFields(properties, field.Type)
		case name != "":
			properties[name] = schemaOf(field.Type)
		}
	}
}
