package config

import (
	"encoding/base64"
	"encoding/hex"
	"errors"
	"strings"
	"unicode/utf8"

	"github.com/gemello/gemello/internal/textfile"
)

// HubKeyBytes is the length of the key that seals secrets: AES-256.
const HubKeyBytes = 32

// ParseHubKey reads a key as 32 bytes, 64 hex digits or base64.
func ParseHubKey(b []byte) ([]byte, error) {
	if len(b) == HubKeyBytes {
		return b, nil
	}
	if len(b) == HubKeyBytes+1 && b[HubKeyBytes] == '\n' && !utf8.Valid(b) { // an editor has ended the raw key with a newline
		return b[:HubKeyBytes], nil
	}
	if decoded, err := textfile.Decode(b, nil); err == nil {
		b = decoded
	}
	text := strings.Join(strings.Fields(string(b)), "") // xxd wraps its lines
	if key, err := hex.DecodeString(text); err == nil && len(key) == HubKeyBytes {
		return key, nil
	}
	if key, err := base64.StdEncoding.DecodeString(text); err == nil && len(key) == HubKeyBytes {
		return key, nil
	}
	return nil, errors.New("a key of 32 bytes, either raw or encoded as hex or base64")
}
