package chart_test

import (
	"bytes"
	"encoding/json"
	"flag"
	"maps"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	strict "sigs.k8s.io/yaml"

	config "muster.sh/muster/api/config/v1alpha1"
	"muster.sh/muster/internal/version"
)

var update = flag.Bool("update", false, "regenerate values.schema.json and the other generated files")

const schemaFile = "values.schema.json"

// valueSchema is a JSON schema that Helm validates the names of values against.
type valueSchema map[string]any

// anything returns a schema that accepts any value. It is used for scalars and for values that Kubernetes validates.
func anything() valueSchema { return valueSchema{} }

// object returns a schema that allows only the given keys. It also allows null, which Helm uses to remove a value.
func object(values map[string]any) valueSchema {
	return valueSchema{"type": []string{"object", "null"}, "additionalProperties": false, "properties": values}
}

// typed returns the schemas of the values that come from Muster's configuration types rather than from values.yaml.
func typed() map[string]valueSchema {
	return map[string]valueSchema{
		"config":           configuration(reflect.TypeFor[config.SchedulerConfiguration]()),
		"operators.config": configuration(reflect.TypeFor[config.OperatorsConfiguration]()),

		"teams": listOf(team()),

		"alerts.channels":                alertChannels(),
		"alerts.mailDomains":             listOf(matching(`^(\*\.)?` + dnsLabel + `(\.` + dnsLabel + `)*$`)),
		"alerts.maxRules":                {"type": "integer", "minimum": 1},
		"alerts.maxNotificationsPerHour": {"type": "integer", "minimum": 1},

		"colocation.allowedSysctls":  listOf(matching(`^net(\.[a-z0-9_-]+)+$`)),
		"colocation.batch.readIOPS":  {"type": "integer", "minimum": 0},
		"colocation.batch.writeIOPS": {"type": "integer", "minimum": 0},

		"quarantine.minNamespaces": {"type": "integer", "minimum": 2},
		"quarantine.maxPercent":    {"type": "integer", "minimum": 1, "maximum": 50},
		"quarantine.window":        matching(`^([0-9]+[hms])+$`),
		"quarantine.probe.after":   matching(`^([0-9]+[hms])+$`),
		"quarantine.probe.command": listOf(valueSchema{"type": "string"}),

		"registry.caches": {
			"type":                 []string{"object", "null"},
			"additionalProperties": object(map[string]any{"url": matching(`^https?://`), "secretName": anything()}),
		},
	}
}

const dnsLabel = `[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?`

func matching(pattern string) valueSchema { return valueSchema{"type": "string", "pattern": pattern} }
func listOf(item valueSchema) valueSchema { return valueSchema{"type": "array", "items": item} }

// alertChannels returns the schema of config.AlertChannel, with references to Secrets in place of the files. It is
// strict, because an invalid channel would stop the operators.
func alertChannels() valueSchema {
	fields := func(properties map[string]any, required ...string) valueSchema {
		return valueSchema{"type": "object", "additionalProperties": false, "properties": properties, "required": required}
	}
	text, name := matching("."), matching("^"+dnsLabel+"$")
	secret := fields(map[string]any{"name": text, "key": text}, "name", "key")
	endpoint := fields(map[string]any{"urlSecret": secret, "proxyURL": matching(`^https?://[^/\s]+/?$`)}, "urlSecret")
	smtp := fields(map[string]any{
		"server": matching(`^([^:/\s]+|\[.+\]):[0-9]+$`), "from": matching(`^([^<>@,]*<[^<>@\s]+@[^<>@\s]+>|[^<>@\s]+@[^<>@\s]+)$`),
		"tls":      valueSchema{"enum": []string{"StartTLS", "Implicit", "None"}},
		"username": text, "passwordSecret": secret, "caSecret": secret,
	}, "server", "from")
	smtp["dependencies"] = map[string][]string{"username": {"passwordSecret"}, "passwordSecret": {"username"}}
	return listOf(fields(map[string]any{
		"name": name, "default": valueSchema{"type": "boolean"}, "namespaces": listOf(name),
		"smtp": smtp, "wecom": endpoint, "slack": endpoint, "webhook": endpoint,
	}, "name"))
}

func team() valueSchema {
	texts := valueSchema{"type": "object", "additionalProperties": valueSchema{"type": "string"}}
	amount := valueSchema{"type": []string{"integer", "string"}, "minimum": 0, "pattern": `^[0-9]+(\.[0-9]+)?(m|k|[MGTPE]|[KMGTPE]i)?$`}
	amounts, groups := valueSchema{"type": "object", "additionalProperties": amount}, listOf(matching("."))
	s := object(map[string]any{
		"name": matching("^" + dnsLabel + "$"), "groups": groups, "viewerGroups": groups, "namespaceLabels": texts, "queueAnnotations": texts,
		"resourceQuota": amounts,
		"queue": object(map[string]any{
			"deserved": amounts, "capability": amounts, "guarantee": object(map[string]any{"resource": amounts}),
			"parent": matching("."), "weight": valueSchema{"type": "integer", "minimum": 1}, "priority": valueSchema{"type": "integer"},
			"reclaimable": valueSchema{"type": "boolean"}, "dequeueStrategy": valueSchema{"enum": []string{"fifo", "traverse"}},
		}),
	})
	s["type"], s["required"] = "object", []string{"name"}
	return s
}

// free lists the values, in any component, that may have keys that values.yaml lacks: Kubernetes fields that the API
// server validates, maps with user-defined keys, and values shared with other charts.
var free = []string{"resources", "podSecurityContext", "kernels", "checks", "global"}

// configuration returns the schema of one of Muster's configuration types.
func configuration(t reflect.Type) valueSchema {
	switch {
	case t.Kind() == reflect.Pointer:
		return configuration(t.Elem())
	case t.Kind() != reflect.Struct || reflect.PointerTo(t).Implements(reflect.TypeFor[json.Unmarshaler]()):
		return anything()
	}
	values := map[string]any{}
	for field := range t.Fields() {
		name, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		if name != "" {
			values[name] = configuration(field.Type)
			continue
		}
		inline, _ := configuration(field.Type)["properties"].(map[string]any)
		maps.Copy(values, inline)
	}
	return object(values)
}

// schemaOf returns the schema of the values below a path in values.yaml.
func schemaOf(path string, value any, others map[string]valueSchema) valueSchema {
	if other, ok := others[path]; ok {
		return other
	}
	if slices.Contains(free, path[strings.LastIndexByte(path, '.')+1:]) {
		return valueSchema{"type": []string{"object", "null"}}
	}
	below, _ := value.(map[string]any)
	if len(below) == 0 {
		return anything()
	}
	values := map[string]any{}
	for name, value := range below {
		values[name] = schemaOf(strings.TrimPrefix(path+"."+name, "."), value, others)
	}
	return object(values)
}

// valuesOf returns the content of values.yaml.
func valuesOf(t *testing.T) map[string]any {
	t.Helper()
	data, err := os.ReadFile("values.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var values map[string]any
	if err := strict.Unmarshal(data, &values); err != nil {
		t.Fatal(err)
	}
	return values
}

func TestTheSchemaKnowsAllValuesAndNoOther(t *testing.T) {
	want := schemaOf("", valuesOf(t), typed())
	want["$schema"] = "http://json-schema.org/draft-07/schema#"
	// A parent chart uses this value to enable the subchart.
	want["properties"].(map[string]any)["enabled"] = anything()
	// Keys that start with x- can hold YAML anchors.
	want["patternProperties"] = valueSchema{"^x-": anything()}
	text, err := json.MarshalIndent(want, "", "  ")
	if err != nil {
		t.Fatal(err)
	}
	text = append(text, '\n')
	if *update {
		if err := os.WriteFile(schemaFile, text, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := os.ReadFile(schemaFile); err != nil || !bytes.Equal(got, text) {
		t.Errorf("%s does not match values.yaml and Muster's configuration; run make generate (%v)", schemaFile, err)
	}
}

func TestTheChartRefusesValuesThatItDoesNotKnow(t *testing.T) {
	for set, want := range map[string]string{
		`replica=3`:                                "'replica'",
		`image.tags="1"`:                           "'tags'",
		`operators.restrictSparkconf=true`:         "'restrictSparkconf'",
		`config.gangs={"belowMinium":{}}`:          "'belowMinium'",
		`operators.config={"spark":{"worker":3}}`:  "'worker'",
		`historyServer.logDir="s3a://events/here"`: "'logDir'",
	} {
		if _, err := helm(t, image, set); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: error %v, want one that names %s", set, err, want)
		}
	}
}

func TestTheChartAcceptsValuesFromHelmAndParentCharts(t *testing.T) {
	for _, set := range []string{
		`global={"storageClass":"fast"}`, `enabled=true`, `x-anchors={"a":1}`, `visibility=null`, `image.tag=20261221`,
		`resources={"limits":{"memory":"1Gi"}}`, `historyServer.podSecurityContext={"fsGroup":1}`, `podAnnotations={"a":"b"}`,
	} {
		if _, err := helm(t, image, set); err != nil {
			t.Errorf("%s: %v", set, err)
		}
	}
}

// Every component that has containers accepts resource limits.
func TestEveryComponentAcceptsLimits(t *testing.T) {
	limits := `{"limits":{"memory":"1Gi","nvidia.com/gpu":null}}`
	sets := []string{image, `resources=` + limits}
	for name, value := range valuesOf(t) {
		if component, is := value.(map[string]any); is && component["resources"] != nil {
			sets = append(sets, name+`.resources=`+limits)
		}
	}
	if len(sets) < 6 {
		t.Fatalf("only these parts have resources: %q", sets)
	}
	if _, err := helm(t, sets...); err != nil {
		t.Error(err)
	}
}

func TestOneValueNamesTheRegistryOfAllImages(t *testing.T) {
	for name, c := range map[string]struct{ part, repository, want string }{
		"scheduler image without a registry":    {"scheduler", "batch/muster", "registry.local:5000/batch/muster:" + version.Next},
		"operators image without a registry":    {"operators", "muster", "registry.local:5000/muster:" + version.Next},
		"API image without a registry":          {"api", "muster", "registry.local:5000/muster:" + version.Next},
		"image with a registry":                 {"scheduler", "quay.example.com/muster", "quay.example.com/muster:" + version.Next},
		"image with a registry that has a port": {"operators", "mirror:5000/muster", "mirror:5000/muster:" + version.Next},
		"Spark image without a registry":        {"spark-history", "muster", "registry.local:5000/library/spark:4.3.0"},
	} {
		t.Run(name, func(t *testing.T) {
			r := renderPart(t, c.part, `global.imageRegistry="registry.local:5000"`, `historyServer={"enabled":true,"image":"library/spark:4.3.0","logDirectory":"s3a://events"}`, `api.enabled=true`,
				`image.repository="`+c.repository+`"`)
			if got := r.deployment.Spec.Template.Spec.Containers[0].Image; got != c.want {
				t.Errorf("the image is %s, want %s", got, c.want)
			}
		})
	}
}
