package redact

import (
	"encoding/base64"
	"encoding/hex"
	"net/url"
	"strings"
)

// Mask stands in for each removed part of a text.
const Mask = "***"

const (
	runLength    = 8
	minLength    = 4 // of a secret
	escapeLayers = 3 // such as a URL in JSON in a quoted string
	// maxText bounds the work that a server can cause. No caller shows that much of an answer.
	maxText = 8 << 10
)

// Text returns at most the first 8 KiB of text, with every run of eight or more bytes of a secret
// replaced by Mask. Empty secrets are ignored.
func Text(text string, secrets ...string) string {
	text = text[:min(len(text), maxText)]
	runs, hidden := runsOf(secrets), make([]bool, len(text))
	v := newView(text)
	v.mark(runs, hidden)
	for range escapeLayers {
		next := v.unescaped()
		if next.text == v.text {
			break
		}
		v = next
		v.mark(runs, hidden)
	}
	var out strings.Builder
	for i := range hidden {
		if !hidden[i] {
			out.WriteByte(text[i])
		} else if i == 0 || !hidden[i-1] {
			out.WriteString(Mask)
		}
	}
	return strings.ToValidUTF8(out.String(), "?") // a run can end inside a character
}

// Error applies Text to the message of err, which may be nil. The result still wraps err, so a
// caller must not print an error that it has unwrapped from the result.
func Error(err error, secrets ...string) error {
	if err == nil {
		return nil
	}
	if text := Text(err.Error(), secrets...); text != err.Error() {
		return &redactedError{text, err}
	}
	return err
}

// Signature returns the secret part of a shared access signature token. The other parts, such as
// the host name, are useful in an error.
func Signature(token string) string {
	_, fields, _ := strings.Cut(token, " ")
	values, _ := url.ParseQuery(fields) // the well-formed fields are enough
	return values.Get("sig")
}

type redactedError struct {
	text string
	err  error
}

func (e *redactedError) Error() string { return e.text }
func (e *redactedError) Unwrap() error { return e.err }

// runsOf returns the texts to remove. Each has between minLength and runLength bytes.
func runsOf(secrets []string) map[string]bool {
	runs := map[string]bool{}
	for _, s := range secrets {
		if len(s) < minLength {
			continue
		}
		runs[s[:min(len(s), runLength)]] = true
		spellings := []string{s, strings.ToLower(s), strings.ToUpper(s), strings.ReplaceAll(s, " ", "+"), strings.ReplaceAll(s, "+", " "), hex.EncodeToString([]byte(s))}
		// Inside a longer base64 text, such as USER:PASSWORD, a secret has one of three alignments.
		for skip := range 3 {
			rest := []byte(s[skip:])
			spellings = append(spellings, base64.RawStdEncoding.EncodeToString(rest), base64.RawURLEncoding.EncodeToString(rest))
		}
		for _, spelling := range spellings {
			for i := 0; i+runLength <= len(spelling); i++ {
				runs[spelling[i:i+runLength]] = true
			}
		}
	}
	return runs
}
