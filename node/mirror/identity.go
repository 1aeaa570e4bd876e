package mirror

import (
	"bytes"
	"crypto/ed25519"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"net"
	"os"
	"time"
)

// minSecretLength is the least number of bytes in the secret that the nodes share.
const minSecretLength = 32

// peerName is the name in the certificate of all nodes and of the tracker.
const peerName = "muster-mirror"

// peerTLS returns the configuration with which the nodes and the tracker authenticate each other, as both clients and
// servers. All of them derive the same key from a shared secret.
func peerTLS(secretFile string) (*tls.Config, error) {
	secret, err := os.ReadFile(secretFile)
	if err != nil {
		return nil, fmt.Errorf("--secret-file: %w", err)
	}
	if secret = bytes.TrimSpace(secret); len(secret) < minSecretLength {
		return nil, errors.New("--secret-file: the secret is too short: use at least 32 random characters")
	}
	seed, err := hkdf.Key(sha256.New, secret, nil, peerName, ed25519.SeedSize)
	if err != nil {
		return nil, err
	}
	certificate, err := selfSigned(ed25519.NewKeyFromSeed(seed), &x509.Certificate{DNSNames: []string{peerName}})
	if err != nil {
		return nil, err
	}
	trusted := x509.NewCertPool()
	trusted.AddCert(certificate.Leaf)
	return &tls.Config{
		MinVersion: tls.VersionTLS13, Certificates: []tls.Certificate{certificate}, ServerName: peerName,
		RootCAs: trusted, ClientCAs: trusted, ClientAuth: tls.RequireAndVerifyClientCert,
	}, nil
}

// loopbackTLS returns a configuration with a new key for the server that containerd uses, and the certificate in PEM format.
//
// With TLS, containerd sends no credentials to another process that has taken the port. It also gives up on a frozen mirror
// after its handshake timeout of 10 seconds.
func loopbackTLS() (*tls.Config, []byte, error) {
	_, key, err := ed25519.GenerateKey(nil)
	if err != nil {
		return nil, nil, err
	}
	certificate, err := selfSigned(key, &x509.Certificate{IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}})
	if err != nil {
		return nil, nil, err
	}
	encoded := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate.Leaf.Raw})
	return &tls.Config{MinVersion: tls.VersionTLS12, Certificates: []tls.Certificate{certificate}}, encoded, nil
}

// selfSigned returns a certificate that never expires and cannot sign others. The same key and names always yield the same
// certificate.
func selfSigned(key ed25519.PrivateKey, names *x509.Certificate) (tls.Certificate, error) {
	names.SerialNumber, names.Subject.CommonName = big.NewInt(1), peerName
	names.NotBefore, names.NotAfter = time.Unix(0, 0), time.Date(9999, 12, 31, 23, 59, 59, 0, time.UTC)
	names.BasicConstraintsValid, names.KeyUsage = true, x509.KeyUsageDigitalSignature
	raw, err := x509.CreateCertificate(rand.Reader, names, names, key.Public(), key)
	if err != nil {
		return tls.Certificate{}, err
	}
	leaf, err := x509.ParseCertificate(raw)
	return tls.Certificate{Certificate: [][]byte{raw}, PrivateKey: key, Leaf: leaf}, err
}
