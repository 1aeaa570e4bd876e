package access

import (
	"errors"
	"testing"
	"time"
)

func TestATokenIsValidForOnePurposeKeyAndLifetime(t *testing.T) {
	now := time.Now()
	at := func(secret string, elapsed time.Duration) *Signer {
		return NewSigner([]byte(secret), func() time.Time { return now.Add(elapsed) })
	}
	token, err := at("key", 0).Sign(&Caller{PodsOf: "team"}, Bearer, time.Minute)
	if caller, verifyErr := at("key", 58*time.Second).Verify(token, Bearer); err != nil || verifyErr != nil || caller.PodsOf != "team" {
		t.Fatalf("got %+v, %v, %v", caller, err, verifyErr)
	}
	for name, c := range map[string]struct {
		signer  *Signer
		purpose Purpose
		want    error
	}{
		"as a password":    {at("key", 0), Password, ErrUnauthenticated},
		"with another key": {at("other", 0), Bearer, ErrUnauthenticated},
		"too late":         {at("key", 61*time.Second), Bearer, ErrExpired},
	} {
		if _, err := c.signer.Verify(token, c.purpose); !errors.Is(err, c.want) {
			t.Errorf("%s: got %v, want %v", name, err, c.want)
		}
	}
}
