package source

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"muster.sh/muster/api/v1alpha1"
	"muster.sh/muster/internal/input/timespan"
	"muster.sh/muster/internal/resource"
	"muster.sh/muster/scheduler/queue"
)

// readPolicies reads the annotations of a Queue that share it over time. It ignores an invalid value, and returns a note for it.
func readPolicies(annotations map[string]string, s *queue.Spec) (notes []string) {
	for _, setting := range []struct {
		key, advice string
		read        func(text string) error
	}{
		{v1alpha1.QueueMaxRunningAnnotation, "use a whole number from 1, such as 20", func(text string) error {
			n, err := strconv.ParseInt(text, 10, 32)
			return setIfPositive(&s.MaxRunning, n, err)
		}},
		{v1alpha1.QueueMaxPerUserAnnotation, "use full resource names and units, without flavors, as in memory=64Gi, nvidia.com/gpu=8",
			func(text string) error { return readMaxPerUser(text, s) }},
		{v1alpha1.QueueUserTurnsAnnotation, "use true or false", func(text string) error {
			on, err := strconv.ParseBool(text)
			if err == nil {
				s.UserTurns = &on
			}
			return err
		}},
		{v1alpha1.QueueUsageHalfLifeAnnotation, "use a duration such as 7d or 12h", func(text string) error {
			d, err := timespan.Parse(text)
			return setIfPositive(&s.UsageHalfLife, d, cmp.Or(err, timespan.CheckUnit(text)))
		}},
		{v1alpha1.QueueBudgetAnnotation, "use a positive number of hours without a unit, such as 5000", func(text string) error {
			hours, err := strconv.ParseFloat(text, 64)
			return setIfPositive(&s.Budget, hours, err)
		}},
		{v1alpha1.QueueIdleGPUTimeoutAnnotation, "use a duration from 1m to 7d, or 0 for none", func(text string) error {
			d, err := timespan.ParseOrZero(text)
			if isInRange := d == 0 || d >= time.Minute && d <= 7*24*time.Hour; cmp.Or(err, timespan.CheckUnit(text)) != nil || !isInRange {
				return errInvalidPolicy
			}
			s.IdleGPUTimeout = &d
			return nil
		}},
		{v1alpha1.QueueIdleGPUActionAnnotation, "use suspend or report; until then, nothing is suspended", func(text string) error {
			if s.OnlyReportsIdleGPUs = new(!strings.EqualFold(text, "suspend")); *s.OnlyReportsIdleGPUs && !strings.EqualFold(text, "report") {
				return errInvalidPolicy
			}
			return nil
		}},
	} {
		text, isSet := annotations[setting.key]
		if !isSet {
			continue
		}
		if err := setting.read(strings.TrimSpace(text)); err != nil {
			if entry, isOne := errors.AsType[invalidEntry](err); isOne {
				setting.advice = entry.Error() + "; " + setting.advice
			}
			notes = append(notes, fmt.Sprintf("annotation %s=%.64q is ignored: %s", setting.key, text, setting.advice))
		}
	}
	return notes
}

var errInvalidPolicy = errors.New("invalid value")

func setIfPositive[T ~int64 | ~float64](into *T, value T, err error) error {
	if isValid := err == nil && value > 0 && !math.IsInf(float64(value), 0); !isValid {
		return errInvalidPolicy
	}
	*into = value
	return nil
}

// invalidEntry is the entry of a list that makes the list invalid.
type invalidEntry string

func (e invalidEntry) Error() string { return fmt.Sprintf("the entry %.64q is invalid", string(e)) }

// readMaxPerUser refuses flavors, because the limit is checked before a gang's flavor is chosen. It also refuses memory=512m, which
// is less than a byte.
func readMaxPerUser(text string, s *queue.Spec) (err error) {
	parse := func(list string) (queue.Limits, error) { return parseAmounts(v1alpha1.QueueMaxPerUserAnnotation, list) }
	isRefused := func(limit resource.Amount) bool {
		return resource.HasFlavor(limit.Name) || limit.Name == resource.Memory && limit.Value > 0 && limit.Value < 1<<20
	}
	for entry := range strings.SplitSeq(text, ",") {
		if limits, err := parse(entry); err != nil || slices.ContainsFunc(limits, isRefused) {
			return invalidEntry(strings.TrimSpace(entry))
		}
	}
	s.MaxPerUser, err = parse(text)
	return err
}

// concernsUsers reports whether a queue needs to know the users of gangs.
func concernsUsers(s *queue.Spec) bool {
	return len(s.MaxPerUser) > 0 || s.UserTurns != nil && *s.UserTurns
}

// userNotes warns that a queue cannot distinguish its users.
func (c *collector) userNotes(s *queue.Spec) []string {
	if c.identifiesUsers || !concernsUsers(s) {
		return nil
	}
	return []string{"each namespace counts as one user, because the scheduler lacks the setting queues.identifyUsers"}
}
