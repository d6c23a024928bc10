package password

import (
	"encoding/base64"
	"fmt"
	"strings"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
)

// Module is the only module that receives registry passwords in plain text.
const Module = "$edgeAgent"

// MaxBytes is the length of the longest password whose sealed form fits into a string of a twin.
const MaxBytes = 3000

const (
	prefix = "sealed:v1:"
	// sealContext is the same for all passwords, because one configuration reaches many twins.
	sealContext = "registry-password"
)

// IsSealed reports whether a password is in its sealed form.
func IsSealed(password string) bool { return strings.HasPrefix(password, prefix) }

// Seal returns a JSON document, such as a twin, a patch or the content of a configuration, with all
// of its registry passwords sealed. A document without a plain password is returned as it is. The
// error wraps device.ErrFormat if the document is not JSON, or device.ErrTooLarge.
func Seal(s *credential.Sealer, document []byte) ([]byte, error) {
	return rewrite(document, func(password string) (string, error) {
		if password == "" || IsSealed(password) {
			return password, nil
		}
		if len(password) > MaxBytes {
			return "", fmt.Errorf("%w: a registry password has %d bytes; at most %d are allowed", device.ErrTooLarge, len(password), MaxBytes)
		}
		sealed, err := s.Seal([]byte(password), sealContext)
		return prefix + base64.RawURLEncoding.EncodeToString(sealed), err
	})
}

// Open returns a JSON document with its registry passwords in plain text. A password that was
// sealed with another hub's key stays sealed, which IsSealed detects.
func Open(s *credential.Sealer, document []byte) []byte {
	opened, err := rewrite(document, func(password string) (string, error) {
		if text, ok := strings.CutPrefix(password, prefix); ok {
			sealed, _ := base64.RawURLEncoding.DecodeString(text) // damaged text fails to open
			if plain, err := s.Open(sealed, sealContext); err == nil {
				return string(plain), nil
			}
		}
		return password, nil
	})
	if err != nil {
		return document
	}
	return opened
}
