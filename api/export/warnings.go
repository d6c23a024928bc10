package export

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"unicode/utf16"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/internal/warning"
)

// HeaderWarnings is the response header that has the warnings as a JSON array.
const HeaderWarnings = "x-gemello-warnings"

// LostInput is the code of the warnings that name the readers of something that a call has deleted.
const LostInput = "lost-input"

const (
	maxWarnings    = 100
	maxWarningText = 1 << 10
	// maxHeader keeps all headers of a response within 4 KiB, which is what nginx accepts by default.
	maxHeader = 3 << 10
	// moreWarnings is the code of the warning that counts the warnings for which there was no room.
	moreWarnings = "more"
)

// warnings is a bounded list without repeats.
type warnings struct {
	list    []warning.Coded
	dropped int
}

func (l *warnings) add(w warning.Coded) {
	if len(w.Message) > maxWarningText {
		w.Message = strings.ToValidUTF8(w.Message[:maxWarningText], "") + "…"
	}
	switch {
	case slices.Contains(l.list, w):
	case len(l.list) < maxWarnings:
		l.list = append(l.list, w)
	default:
		l.dropped++
	}
}

// first returns up to n warnings, followed by a warning that counts the others if there are any.
func (l *warnings) first(n int) []warning.Coded {
	list := append([]warning.Coded{}, l.list[:min(n, len(l.list))]...)
	if more := len(l.list) - len(list) + l.dropped; more > 0 {
		list = append(list, warning.Coded{Code: moreWarnings, Message: fmt.Sprintf("further warnings that are not shown: %d", more)})
	}
	return list
}

// header returns the value of HeaderWarnings, or "" if there are no warnings.
func (l *warnings) header() string {
	if len(l.list) == 0 {
		return ""
	}
	for n := len(l.list); ; n-- {
		if text := asciiJSON(rest.Marshal(l.first(n))); len(text) <= maxHeader || n == 0 {
			return text
		}
	}
}

// SetWarnings puts messages with one code in the header of a response that is not an export.
func SetWarnings(h http.Header, code string, messages []string) {
	var l warnings
	for _, message := range messages {
		l.add(warning.Coded{Code: code, Message: message})
	}
	if text := l.header(); text != "" {
		h.Set(HeaderWarnings, text)
	}
}

// asciiJSON escapes the characters that are not printable ASCII, because clients disagree on the
// encoding of a header.
func asciiJSON(json []byte) string {
	var b strings.Builder
	for _, r := range string(json) {
		if r <= '~' {
			b.WriteRune(r)
			continue
		}
		for _, unit := range utf16.AppendRune(nil, r) {
			fmt.Fprintf(&b, `\u%04x`, unit)
		}
	}
	return b.String()
}
