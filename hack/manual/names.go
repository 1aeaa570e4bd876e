package main

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/job/jobview"
)

const namesIntroduction = `
## Annotations

This section lists Muster's annotations and labels. The "Set on" column uses these terms:

- **Gang object:** the object that declares a gang. This is the PodGroup, the driver pod of a Spark application, or the
  pods of a gang that has neither. To set a value on a driver pod, use the Spark property
  ` + "`spark.kubernetes.driver.annotation.NAME` or `spark.kubernetes.driver.label.NAME`" + `.
- **Any job:** %s.

### On workloads

`

var (
	// setOn matches the paragraph of a doc comment that lists the objects which carry a label or annotation.
	setOn      = regexp.MustCompile(`^Set (by Muster )?on: (.+)\.$`)
	identifier = regexp.MustCompile(`\b[A-Z]\w+(Annotation|Label)\b`)
)

// metadataKey documents a label or annotation.
type metadataKey struct {
	name, kind, objects, description string
	setByMuster                      bool
}

// writeNames writes the tables of the labels and annotations that the package in dir declares.
func writeNames(s *strings.Builder, dir string) error {
	types, err := parsePackage(dir)
	if err != nil {
		return err
	}
	values := map[string]string{}
	for _, c := range types.consts {
		values[c.name] = c.value
	}
	var workloads, queues, internal [][]string
	for _, c := range types.consts {
		if !strings.HasSuffix(c.name, "Annotation") && !strings.HasSuffix(c.name, "Label") {
			continue
		}
		key, err := parseMetadataKey(c, values)
		if err != nil {
			return err
		}
		row := []string{code(key.name), key.kind, key.objects, key.description}
		switch {
		case key.setByMuster:
			internal = append(internal, row)
		case key.objects == "Queue":
			queues = append(queues, row)
		default:
			workloads = append(workloads, row)
		}
	}
	headings := []string{"Name", "Type", "Set on", "Description"}
	var kinds []string
	for _, k := range jobview.Managed {
		kinds = append(kinds, k.API)
	}
	fmt.Fprintf(s, namesIntroduction, "one of the kinds "+strings.Join(kinds, ", "))
	table(s, headings, workloads)
	s.WriteString("\n### On a Queue\n\n")
	table(s, headings, queues)
	s.WriteString("\n### Written by Muster\n\nMuster sets these labels and annotations. Do not change them.\n\n")
	table(s, headings, internal)
	return nil
}

// parseMetadataKey parses the doc comment of a label or annotation constant. The first paragraph is the description,
// in which the names of other constants are replaced with their values. Another paragraph must match setOn.
func parseMetadataKey(c constant, values map[string]string) (metadataKey, error) {
	paragraphs := strings.Split(c.doc, "\n\n")
	text, err := description(c.name, paragraphs[0])
	if err != nil {
		return metadataKey{}, err
	}
	key := metadataKey{name: c.value, kind: "Annotation"}
	key.description = identifier.ReplaceAllStringFunc(text, func(name string) string {
		if value := values[name]; value != "" {
			return code(value)
		}
		return name
	})
	if strings.HasSuffix(c.name, "Label") {
		key.kind = "Label"
		if slices.Contains(v1alpha1.Annotations(), c.value) {
			key.kind = "Label and annotation"
		}
	}
	for _, paragraph := range paragraphs[1:] {
		if match := setOn.FindStringSubmatch(words(paragraph)); match != nil {
			key.setByMuster, key.objects = match[1] != "", strings.ToUpper(match[2][:1])+match[2][1:]
			return key, nil
		}
	}
	return metadataKey{}, fmt.Errorf(`the comment of %s needs a paragraph such as "Set on: Job." or "Set by Muster on: Job."`, c.name)
}
