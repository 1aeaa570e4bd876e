package auth

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"time"
)

// cookieCipher encrypts and authenticates values that browsers store for the server. All replicas share its key.
type cookieCipher struct{ sealer cipher.AEAD }

func newCookieCipher(key []byte) (cookieCipher, error) {
	sum := sha256.Sum256(key)
	block, err := aes.NewCipher(sum[:])
	if err != nil {
		return cookieCipher{}, err
	}
	sealer, err := cipher.NewGCMWithRandomNonce(block)
	return cookieCipher{sealer}, err
}

// sealed is a value with its expiry time.
type sealed struct {
	Until time.Time
	Value json.RawMessage
}

// seal encrypts a value into a string that is safe for headers and URLs. To decrypt the string, open must be called
// with the same purpose.
func (b cookieCipher) seal(purpose string, ttl time.Duration, value any) (string, error) {
	text, err := json.Marshal(value)
	if err == nil {
		text, err = json.Marshal(sealed{time.Now().Add(ttl), text})
	}
	if err != nil {
		return "", err
	}
	//nolint:gosec // The sealer generates a random nonce.
	return base64.RawURLEncoding.EncodeToString(b.sealer.Seal(nil, nil, text, []byte(purpose))), nil
}

// open decrypts text into a value. It returns false if text has expired, or was sealed with another key or purpose.
func (b cookieCipher) open(purpose, text string, into any) bool {
	content, err := base64.RawURLEncoding.DecodeString(text)
	if err == nil {
		content, err = b.sealer.Open(nil, nil, content, []byte(purpose))
	}
	var envelope sealed
	return err == nil && json.Unmarshal(content, &envelope) == nil && time.Now().Before(envelope.Until) &&
		json.Unmarshal(envelope.Value, into) == nil
}
