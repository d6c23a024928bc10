package cli

import (
	"encoding/json"
	"encoding/pem"
	"errors"
	"strings"

	"github.com/gemello/gemello/features/provisioning/enrollments"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/textfile"
)

// StdinName is what messages call standard input.
const StdinName = "standard input"

// ReadText reads a file that somebody wrote, or standard input for -. It returns what
// messages call it. The error names it, too.
func (a *App) ReadText(file string, comments textfile.Comments) (name string, text []byte, err error) {
	if file != "-" {
		text, err = textfile.Text(file, comments)
		return file, text, err
	}
	text, err = textfile.TextFrom(a.Stdin, StdinName, comments)
	return StdinName, text, err
}

// Typed returns an error for a text of the command line that is not UTF-8: its letters
// would be replaced on their way to the node, and match nothing there.
func Typed(what, text string) error {
	if _, err := textfile.Decode([]byte(text), nil); err != nil {
		var wrong *textfile.EncodingError
		if errors.As(err, &wrong) {
			return config.Usagef("%s: the text %s is not UTF-8; set your terminal to UTF-8, or put the text in a file", what, config.QuoteValue(text))
		}
		return config.Usagef("%s: %v", what, err)
	}
	return nil
}

// JSONForms are the ways to give a value that is JSON.
const JSONForms = "@FILE or - for standard input"

// JSONArgument reads a value that is JSON, @FILE or - for standard input. what names
// it in messages.
func (a *App) JSONArgument(what, value string) (json.RawMessage, error) {
	file, named := strings.CutPrefix(value, "@")
	if value == "-" {
		file, named = value, true
	}
	if !named {
		if err := Typed(what, value); err != nil {
			return nil, err
		}
		if err := textfile.CheckJSON([]byte(value)); err != nil {
			return nil, config.Usagef("%s: %s is not valid JSON: %v; use JSON, %s", what, config.QuoteValue(value), err, JSONForms)
		}
		return json.RawMessage(value), nil
	}
	name, text, err := a.ReadText(file, nil)
	if err != nil {
		return nil, config.Usagef("%s: %v", what, err)
	}
	if err := textfile.CheckJSON(text); err != nil {
		return nil, config.Usagef("%s: %s: %v", what, name, err)
	}
	return text, nil
}

// JSONObject is JSONArgument for an object.
func (a *App) JSONObject(what, value string) (json.RawMessage, error) {
	text, err := a.JSONArgument(what, value)
	if err != nil {
		return nil, err
	}
	var members map[string]json.RawMessage
	if err := json.Unmarshal(text, &members); err != nil || members == nil {
		return nil, config.Usagef("%s: invalid value %s; use a JSON object, %s", what, config.QuoteValue(value), JSONForms)
	}
	return text, nil
}

// ReadCA returns the certificates of a file as PEM, without any private key that the file has.
func ReadCA(file string) (string, error) {
	if file == "" {
		return "", nil
	}
	certs, err := enrollments.ReadCertificates(file)
	var text []byte
	for _, c := range certs {
		text = append(text, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: c.Raw})...)
	}
	return string(text), err
}
