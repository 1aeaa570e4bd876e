package main

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"strings"

	monitoring "github.com/prometheus-operator/prometheus-operator/pkg/apis/monitoring/v1"
	"github.com/prometheus/prometheus/promql/parser"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	documents "k8s.io/apimachinery/pkg/util/yaml"
	"sigs.k8s.io/yaml"
)

var promql = parser.NewParser(parser.Options{})

// chosen substitutes sample values for Grafana's variables.
var chosen = strings.NewReplacer("$__rate_interval", "1m", "$__range", "1h", "$queue", "default", "$resource", "cpu",
	"$namespace", "default")

func checkQueries(rows []row) error {
	var errs []error
	for _, r := range rows {
		for _, p := range r.panels {
			for _, q := range p.queries {
				if _, err := promql.ParseExpr(chosen.Replace(q.expr)); err != nil {
					errs = append(errs, fmt.Errorf("panel %q: %s: %w", p.title, q.expr, err))
				}
			}
		}
	}
	return errors.Join(errs...)
}

func checkObjects(from io.Reader) error {
	in := documents.NewYAMLReader(bufio.NewReader(from))
	for checked := 0; ; checked++ {
		document, err := in.Read()
		if errors.Is(err, io.EOF) && checked > 0 {
			return nil
		}
		if err != nil {
			return fmt.Errorf("read objects: %w", err)
		}
		if err := checkObject(document); err != nil {
			return err
		}
	}
}

func checkObject(document []byte) error {
	var of metav1.TypeMeta
	if err := yaml.Unmarshal(document, &of); err != nil {
		return err
	}
	switch of.Kind {
	case monitoring.ServiceMonitorsKind:
		return yaml.UnmarshalStrict(document, &monitoring.ServiceMonitor{})
	case monitoring.PodMonitorsKind:
		return yaml.UnmarshalStrict(document, &monitoring.PodMonitor{})
	case monitoring.PrometheusRuleKind:
		var rules monitoring.PrometheusRule
		if err := yaml.UnmarshalStrict(document, &rules); err != nil {
			return err
		}
		return checkRules(&rules)
	}
	return fmt.Errorf("unsupported kind %s", of.Kind)
}

// checkRules parses the rules, and checks that each alert has a summary, a description and a severity.
func checkRules(rules *monitoring.PrometheusRule) error {
	var errs []error
	for _, group := range rules.Spec.Groups {
		for _, rule := range group.Rules {
			if _, err := promql.ParseExpr(rule.Expr.String()); err != nil {
				errs = append(errs, fmt.Errorf("%s%s: %w", rule.Alert, rule.Record, err))
			}
			if rule.Alert != "" && (rule.Annotations["summary"] == "" || rule.Annotations["description"] == "" || rule.Labels["severity"] == "") {
				errs = append(errs, fmt.Errorf("%s lacks its summary, its description or its severity", rule.Alert))
			}
		}
	}
	if len(rules.Spec.Groups) == 0 {
		errs = append(errs, errors.New("there are no groups of rules"))
	}
	return errors.Join(errs...)
}
