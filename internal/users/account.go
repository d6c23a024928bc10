package users

import (
	"crypto/hmac"
	"crypto/pbkdf2"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/hex"
	"fmt"
	"hash"
	"io"
	"strings"
	"time"
)

const (
	// secretPrefix lets people and secret scanners recognize a secret.
	secretPrefix = "gemello_"
	secretBytes  = 24
	saltBytes    = 16
	// iterations is the minimum of RFC 7677. More would only slow logins down: a generated secret
	// has too many bits to be guessed.
	iterations = 4096
)

// Account is a user with the credentials that verify the user's secret.
type Account struct {
	User
	Created time.Time `json:"created"`
	Rotated time.Time `json:"rotated,omitzero"` // when the secret was last replaced
	Credentials
}

// Credentials verify a secret without revealing it.
type Credentials struct {
	// ID is different for every secret. A session or connection remembers the ID, and ends when the
	// user's account no longer has that ID. The ID is not secret.
	ID string `json:"id"`
	// Digest is the secret's SHA-256 hash. It finds the account of a bearer token with one hash
	// per request, where a SCRAM verifier would take thousands.
	Digest []byte   `json:"-"`
	SHA256 Verifier `json:"scramSha256"`
	SHA512 Verifier `json:"scramSha512"`
}

// Verifier is a SCRAM verifier (RFC 5802 section 3). It converts to the embedded log's
// access.Verifier.
type Verifier struct {
	Salt       []byte `json:"salt"`
	Iterations int    `json:"iterations"`
	StoredKey  []byte `json:"storedKey"`
	ServerKey  []byte `json:"serverKey"`
}

// String keeps the keys out of logs.
func (v Verifier) String() string { return fmt.Sprintf("verifier of %d iterations", v.Iterations) }

// GoString keeps the keys out of %#v as well.
func (v Verifier) GoString() string { return v.String() }

// NewSecret generates a secret, and returns it with its credentials.
func NewSecret(random io.Reader) (secret string, c Credentials, err error) {
	b := make([]byte, secretBytes+3*saltBytes)
	if _, err := io.ReadFull(random, b); err != nil {
		return "", c, fmt.Errorf("cannot generate a secret: %w", err)
	}
	secret, b = secretPrefix+hex.EncodeToString(b[:secretBytes]), b[secretBytes:]
	digest := sha256.Sum256([]byte(secret))
	c = Credentials{ID: hex.EncodeToString(b[:saltBytes]), Digest: digest[:]}
	if c.SHA256, err = newVerifier(sha256.New, secret, b[saltBytes:2*saltBytes]); err != nil {
		return "", c, err
	}
	c.SHA512, err = newVerifier(sha512.New, secret, b[2*saltBytes:])
	return secret, c, err
}

func newVerifier(h func() hash.Hash, secret string, salt []byte) (Verifier, error) {
	salted, err := pbkdf2.Key(h, secret, salt, iterations, h().Size())
	if err != nil {
		return Verifier{}, fmt.Errorf("cannot compute a SCRAM verifier: %w", err)
	}
	mac := func(text string) []byte {
		m := hmac.New(h, salted)
		m.Write([]byte(text))
		return m.Sum(nil)
	}
	stored := h()
	stored.Write(mac("Client Key"))
	return Verifier{Salt: salt, Iterations: iterations, StoredKey: stored.Sum(nil), ServerKey: mac("Server Key")}, nil
}

// Decoy returns a verifier that looks like a user's, for a name that no user has. No secret fits it. The seed must
// have 32 bytes that a client cannot guess.
func Decoy(seed []byte) Verifier {
	return Verifier{Salt: seed[:saltBytes], Iterations: iterations, StoredKey: seed, ServerKey: seed}
}

// LooksLikeSecret reports whether text has the form of a generated secret.
func LooksLikeSecret(text string) bool {
	return len(text) == len(secretPrefix)+2*secretBytes && strings.HasPrefix(text, secretPrefix)
}
