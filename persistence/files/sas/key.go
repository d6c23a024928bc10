package sas

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
)

// Key is an account with its secret. It doesn't print the secret.
type Key struct {
	Account string
	secret  []byte
}

// NewKey returns a key with a secret of at least 16 bytes.
func NewKey(account string, secret []byte) (Key, error) {
	if account == "" || len(secret) < 16 {
		return Key{}, errors.New("a storage account key requires an account name and at least 16 bytes of key data")
	}
	return Key{account, secret}, nil
}

// ParseKey reads a secret in base64, as Azure shows it.
func ParseKey(account, secret string) (Key, error) {
	b, err := base64.StdEncoding.DecodeString(secret)
	if err != nil {
		return Key{}, fmt.Errorf("the key of storage account %.40q is not valid base64", account)
	}
	return NewKey(account, b)
}

// String implements fmt.Stringer without the secret.
func (k Key) String() string { return "key of " + k.Account }

// GoString implements fmt.GoStringer without the secret.
func (k Key) GoString() string { return k.String() }

// Secret returns the secret in base64, for connection strings.
func (k Key) Secret() string { return base64.StdEncoding.EncodeToString(k.secret) }

func (k Key) sign(text string) string {
	h := hmac.New(sha256.New, k.secret)
	h.Write([]byte(text))
	return base64.StdEncoding.EncodeToString(h.Sum(nil))
}

// verify compares in a time that doesn't depend on where two signatures differ.
func (k Key) verify(text, signature string) bool {
	return hmac.Equal([]byte(k.sign(text)), []byte(signature))
}
