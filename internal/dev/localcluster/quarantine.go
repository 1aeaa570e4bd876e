package localcluster

import "errors"

// quarantineConfig returns a part of the operators' configuration. It sets no probe, because local nodes lack Muster's image.
func (s *Spec) quarantineConfig() string {
	if !s.Quarantine {
		return ""
	}
	return "quarantine: {enabled: true}"
}

func (s *Spec) validateQuarantine() error {
	if s.Quarantine && s.Operators == nil {
		return errors.New("quarantine: needs the operators")
	}
	return nil
}
