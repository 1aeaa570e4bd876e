package main

import (
	"cmp"
	"fmt"
	"os"
	"strings"

	"go.yaml.in/yaml/v3"
)

// writeValues writes the table of the chart's values, with their comments as descriptions.
func writeValues(s *strings.Builder, file string) error {
	data, err := os.ReadFile(file)
	if err != nil {
		return fmt.Errorf("read the chart's values: %w", err)
	}
	var document yaml.Node
	if err := yaml.Unmarshal(data, &document); err != nil {
		return fmt.Errorf("%s: %w", file, err)
	}
	rows, err := valueRows(document.Content[0], "", "")
	if err != nil {
		return fmt.Errorf("%s: %w", file, err)
	}
	s.WriteString("\n## Chart\n\nSet these values of `charts/muster` in your values file.\n\n")
	table(s, []string{"Value", "Default", "Description"}, rows)
	return nil
}

// valueRows returns a table row for each value in a mapping, and for each nested mapping that has a comment.
// An entry without a comment gets a standard description if there is one. Otherwise it refers to its nearest commented
// parent or, if no parent has a comment, to the closest commented entry above it.
func valueRows(mapping *yaml.Node, path, parent string) ([][]string, error) {
	var rows [][]string
	sibling := ""
	for i := 0; i < len(mapping.Content); i += 2 {
		key, value := mapping.Content[i], mapping.Content[i+1]
		name, comment := path+key.Value, commentText(key.HeadComment)
		isGroup := value.Kind == yaml.MappingNode && len(value.Content) > 0
		inherited := cmp.Or(parent, sibling)
		if comment != "" {
			summary, _, _ := strings.Cut(comment, ". ")
			inherited = fmt.Sprintf("See %s: %s.", code(name), strings.TrimSuffix(summary, "."))
			sibling = inherited
		}
		if !isGroup {
			text := cmp.Or(comment, standardDescription(name), inherited)
			if text == "" {
				return nil, fmt.Errorf("value %s has no description: add a comment above it", name)
			}
			rows = append(rows, []string{code(name), code(oneLine(value)), text})
			continue
		}
		if comment != "" {
			rows = append(rows, []string{code(name), "", comment})
		}
		nested, err := valueRows(value, name+".", inherited)
		if err != nil {
			return nil, err
		}
		rows = append(rows, nested...)
	}
	return rows, nil
}

// standardDescription describes a value that is a standard Kubernetes setting. It returns an empty string for other values.
func standardDescription(name string) string {
	for part := range strings.SplitSeq(name, ".") {
		if text := standardValues[part]; text != "" {
			return text
		}
	}
	return ""
}

var standardValues = map[string]string{
	"affinity":          "The affinity rules of the pods.",
	"nodeSelector":      "The node selector of the pods.",
	"podAnnotations":    "The annotations of the pods.",
	"priorityClassName": "The PriorityClass of the pods.",
	"pullPolicy":        "The pull policy of the image.",
	"resources":         "A resource request or limit of the container.",
	"tolerations":       "The tolerations of the pods.",
}

// oneLine formats a value as single-line YAML.
func oneLine(value *yaml.Node) string {
	if value.Kind == yaml.ScalarNode {
		return value.Value
	}
	flow(value)
	text, err := yaml.Marshal(value)
	if err != nil {
		return ""
	}
	return words(string(text))
}

func flow(n *yaml.Node) {
	n.Style, n.HeadComment = yaml.FlowStyle, ""
	for _, c := range n.Content {
		flow(c)
	}
}

// commentText returns the text of the last paragraph of a YAML comment. Earlier paragraphs describe a whole section.
func commentText(comment string) string {
	paragraphs := strings.Split(comment, "\n\n")
	var lines []string
	for line := range strings.Lines(paragraphs[len(paragraphs)-1]) {
		lines = append(lines, strings.TrimPrefix(strings.TrimSpace(line), "#"))
	}
	return words(strings.Join(lines, " "))
}
