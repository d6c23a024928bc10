package password

import (
	"cmp"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"strings"
	"sync"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/credential"
)

// Module is the only module that receives registry passwords in plain text.
const Module = "$edgeAgent"

// MaxBytes is the length of the longest password whose sealed form fits into a string of a twin.
const MaxBytes = 3000

const (
	prefix = "sealed:v1:"
	// The contexts are the same for all passwords, because one configuration reaches many twins.
	unboundContext = "registry-password"
	boundContext   = "registry-password/bound"
	// bindingBytes is the size of the hash of a registry's host, which is sealed along with the password.
	bindingBytes = 16
)

// ErrNoAddress means that the registry of a password is not known.
var ErrNoAddress = errors.New("a registry password has no address")

// IsSealed reports whether a password is in its sealed form.
func IsSealed(password string) bool { return strings.HasPrefix(password, prefix) }

// Seal returns a JSON document, such as a twin, a patch or the content of a configuration, with each
// registry password sealed for the address beside it. A password without an address is sealed for the
// address that its account has in the other documents, with which the document will be merged.
//
// The error wraps device.ErrFormat if the document is not JSON, or device.ErrTooLarge. It wraps
// device.ErrArgument for a password that was sealed for another registry, and for ErrNoAddress.
func Seal(s *credential.Sealer, document []byte, others ...[]byte) ([]byte, error) {
	known := sync.OnceValue(func() map[string]string { return hostsByAccount(others) })
	return rewrite(document, func(p place, host, password string) (string, error) {
		if _, binding := open(s, password); binding != "" && host != "" && binding != bindingOf(host) {
			return "", fmt.Errorf("%w: the encrypted password of the registry account %.64q is for another registry than %.100q; give the password in plain text", device.ErrArgument, p.account, host)
		}
		if host == "" && isPlain(password) {
			if host = known()[p.account]; host == "" {
				return "", fmt.Errorf("%w: cannot tell which registry the password of the account %.64q is for; set the address together with the password%.0w", device.ErrArgument, p.account, ErrNoAddress)
			}
		}
		return seal(s, password, bindingOf(host), boundContext)
	})
}

// hostsByAccount returns the host of each account in some documents, or "" where the documents disagree.
func hostsByAccount(documents [][]byte) map[string]string {
	hosts := map[string]string{}
	for _, document := range documents {
		eachHost(document, func(p place, host string) {
			if earlier, ok := hosts[p.account]; ok && earlier != host {
				host = ""
			}
			hosts[p.account] = host
		})
	}
	return hosts
}

// SealCopy is like Seal for a document that must be stored even if its addresses are wrong or missing,
// such as a gateway's copy of a twin.
func SealCopy(s *credential.Sealer, document []byte, others ...[]byte) ([]byte, error) {
	known := hostsByAccount(others)
	return rewrite(document, func(p place, host, password string) (string, error) {
		return seal(s, password, bindingOf(cmp.Or(host, known[p.account])), boundContext)
	})
}

// Open returns a JSON document with its registry passwords in plain text. A password stays sealed, which
// IsSealed detects, if it is beside the address of another registry or was sealed with another hub's key.
func Open(s *credential.Sealer, document []byte) []byte {
	return openIf(s, document, func(_ place, host, binding string) bool { return host == "" || binding == bindingOf(host) })
}

// OpenDesired is like Open for the whole desired properties of $edgeAgent. It also leaves a password sealed
// that has lost its address, or that was copied to another place, such as the settings of a module.
func OpenDesired(s *credential.Sealer, desired []byte) []byte {
	return openIf(s, desired, func(p place, host, binding string) bool { return !p.astray && binding == bindingOf(host) })
}

func openIf(s *credential.Sealer, document []byte, fits func(p place, host, binding string) bool) []byte {
	opened, err := rewrite(document, func(p place, host, password string) (string, error) {
		if plain, binding := open(s, password); binding == "" || fits(p, host, binding) {
			return plain, nil
		}
		return password, nil
	})
	if err != nil {
		return document
	}
	return opened
}

func isPlain(password string) bool { return password != "" && !IsSealed(password) }

func bindingOf(host string) string {
	sum := sha256.Sum256([]byte(host))
	return string(sum[:bindingBytes])
}

func seal(s *credential.Sealer, password, binding, context string) (string, error) {
	if !isPlain(password) {
		return password, nil
	}
	if len(password) > MaxBytes {
		return "", fmt.Errorf("%w: a registry password has %d bytes; at most %d are allowed", device.ErrTooLarge, len(password), MaxBytes)
	}
	sealed, err := s.Seal([]byte(binding+password), context)
	return prefix + base64.RawURLEncoding.EncodeToString(sealed), err
}

// open returns a password in plain text, and its binding if it has one. A password that cannot be opened
// is returned as it is.
func open(s *credential.Sealer, password string) (plain, binding string) {
	if text, ok := strings.CutPrefix(password, prefix); ok {
		sealed, _ := base64.RawURLEncoding.DecodeString(text) // damaged text fails to open
		if b, err := s.Open(sealed, boundContext); err == nil && len(b) >= bindingBytes {
			return string(b[bindingBytes:]), string(b[:bindingBytes])
		}
		if b, err := s.Open(sealed, unboundContext); err == nil {
			return string(b), ""
		}
	}
	return password, ""
}
