package webhook

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"net/http"
	"strconv"
	"strings"
	"time"
)

const (
	secretPrefix   = "whsec_"
	minSecretBytes = 16
	maxSecrets     = 2 // the old and the new secret during a rotation
)

// NewSecret returns a random signing secret in the form that Standard Webhooks describes.
func NewSecret() string {
	key := make([]byte, 32)
	rand.Read(key)
	return secretPrefix + base64.StdEncoding.EncodeToString(key)
}

// signer holds the keys that sign each post.
type signer [][]byte

// parseSecrets parses secrets that are separated by white space.
func parseSecrets(text string) (signer, error) {
	var keys signer
	for secret := range strings.FieldsSeq(text) {
		key, err := base64.RawStdEncoding.DecodeString(strings.TrimRight(strings.TrimPrefix(secret, secretPrefix), "="))
		if err != nil || len(key) < minSecretBytes {
			return nil, errors.New("the secret must be whsec_ followed by at least 16 bytes in base64; leave the secret out to have one generated")
		}
		keys = append(keys, key)
	}
	if len(keys) > maxSecrets {
		return nil, errors.New("a webhook can have at most two secrets")
	}
	return keys, nil
}

// headers returns the Standard Webhooks headers of one attempt to post a message.
func (s signer) headers(id string, now time.Time, body []byte) http.Header {
	timestamp := strconv.FormatInt(now.Unix(), 10)
	// Lowercase, as the specification spells them, for receivers that compare names exactly.
	h := http.Header{"webhook-id": {id}, "webhook-timestamp": {timestamp}}
	var signatures []string
	for _, key := range s {
		mac := hmac.New(sha256.New, key)
		mac.Write([]byte(id + "." + timestamp + "."))
		mac.Write(body)
		signatures = append(signatures, "v1,"+base64.StdEncoding.EncodeToString(mac.Sum(nil)))
	}
	if len(signatures) > 0 {
		h["webhook-signature"] = []string{strings.Join(signatures, " ")}
	}
	return h
}
