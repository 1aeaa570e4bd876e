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

func TestALoginKeepsTheNameOfAnOutsideUser(t *testing.T) {
	signer := NewSigner([]byte("secret"), time.Now)
	for impersonated, want := range map[string]string{"muster-api:outside": "ann@example.com", "bob": "bob"} {
		caller := &Caller{}
		caller.User.Name, caller.User.Extra = impersonated, map[string][]string{"muster.sh/user": {"ann@example.com"}}
		password, _ := signer.Sign(caller, Password, time.Hour)
		if got, err := signer.Verify(password, Password); err != nil || got.Name() != want {
			t.Errorf("got %+v and %v, want the name %s", got, err, want)
		}
	}
}
