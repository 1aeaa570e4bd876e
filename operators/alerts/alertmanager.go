package alerts

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/types"

	"muster.sh/muster/internal/job/jobview"
)

// alertmanager is the URL of an Alertmanager, and a client for version 2 of its API.
type alertmanager string

func (am alertmanager) call(ctx context.Context, method, path string, in, out any) error {
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	var body io.Reader = http.NoBody
	if in != nil {
		text, err := json.Marshal(in)
		if err != nil {
			return err
		}
		body = bytes.NewReader(text)
	}
	request, err := http.NewRequestWithContext(ctx, method, strings.TrimRight(string(am), "/")+"/api/v2/"+path, body)
	if err != nil {
		return errors.New("invalid alerts.alertmanagerURL")
	}
	request.Header.Set("Content-Type", "application/json")
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return fmt.Errorf("call Alertmanager: %w", errors.Unwrap(err)) // The outer error contains the URL.
	}
	defer func() { _ = response.Body.Close() }() // The response has been read.
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("call Alertmanager: %s %s returned %s", method, path, response.Status)
	}
	if out == nil {
		return nil
	}
	return json.NewDecoder(response.Body).Decode(out)
}

// alertLabels are the labels of an alert that the controller reads.
type alertLabels struct {
	Name      string    `json:"alertname"`
	Namespace string    `json:"namespace"`
	Rule      string    `json:"rule"`
	Condition string    `json:"condition"`
	UID       types.UID `json:"uid"`
}

type activeAlert struct {
	Labels alertLabels
	Status struct{ State string }
}

// alerts returns the firing alerts of AlertRules, and the watchdog alert.
func (am alertmanager) alerts(ctx context.Context) ([]activeAlert, error) {
	var alerts []activeAlert
	filter := url.Values{"filter": {fmt.Sprintf(`alertname=~"%s|%s"`, ruleAlert, watchdogAlert)}}
	err := am.call(ctx, http.MethodGet, "alerts?"+filter.Encode(), nil, &alerts)
	return alerts, err
}

type silence struct {
	ID        string                 `json:"id,omitempty"`
	Status    struct{ State string } `json:"status,omitzero"`
	Matchers  []matcher              `json:"matchers"`
	StartsAt  time.Time              `json:"startsAt"`
	EndsAt    time.Time              `json:"endsAt"`
	CreatedBy string                 `json:"createdBy"`
	Comment   string                 `json:"comment"`
}

type matcher struct {
	Name    string `json:"name"`
	Value   string `json:"value"`
	IsRegex bool   `json:"isRegex"`
}

// syncSilences makes the controller's silences match the field silencedUntil of the rules. Silences of other authors stay.
func (am alertmanager) syncSilences(ctx context.Context, rules []*entry, now time.Time) error {
	missing := map[string]silence{} // The comment identifies the rule and the end.
	for _, e := range rules {
		if ar := e.Object; ar.Spec.SilencedUntil != nil && ar.Spec.SilencedUntil.After(now) {
			s := silence{
				Matchers: []matcher{{Name: "alertname", Value: ruleAlert}, {Name: "namespace", Value: ar.Namespace}, {Name: "rule", Value: ar.Name}},
				StartsAt: now, EndsAt: ar.Spec.SilencedUntil.UTC(), CreatedBy: jobview.Operator,
			}
			s.Comment = fmt.Sprintf("AlertRule %s/%s is silenced until %s", ar.Namespace, ar.Name, s.EndsAt.Format(time.RFC3339))
			missing[s.Comment] = s
		}
	}
	var existing []silence
	if err := am.call(ctx, http.MethodGet, "silences", nil, &existing); err != nil {
		return err
	}
	var errs []error
	for _, s := range existing {
		if s.CreatedBy != jobview.Operator || s.Status.State == "expired" {
			continue
		}
		if _, wanted := missing[s.Comment]; wanted {
			delete(missing, s.Comment)
		} else {
			errs = append(errs, am.call(ctx, http.MethodDelete, "silence/"+url.PathEscape(s.ID), nil, nil))
		}
	}
	for _, s := range missing {
		errs = append(errs, am.call(ctx, http.MethodPost, "silences", s, nil))
	}
	return errors.Join(errs...)
}
