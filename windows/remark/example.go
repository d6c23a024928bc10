package remark

import (
	"bytes"
	"fmt"
	"strconv"
	"strings"
	"unicode"

	"github.com/gemello/gemello/windows"
)

// Limits of the parts of an example, in bytes before escaping.
const (
	maxText  = 300
	maxValue = 40
)

// example describes the event. Devices choose much of the text, so each part is cut and made printable.
func (e *Event) example() string {
	text := "example"
	if e.Sender != "" {
		text += " from " + strconv.Quote(cut(e.Sender, maxName))
	}
	if e.Arrival != 0 {
		text += " at " + timeText(e.Arrival)
	}
	reason, _, _ := strings.Cut(e.Text, "\n")
	text += ": " + strings.Map(func(r rune) rune {
		if !strconv.IsPrint(r) {
			return '\uFFFD'
		}
		return r
	}, cut(reason, maxText))
	switch v := &e.Value; v.Kind() {
	case windows.Null:
		return text + payloadText(e.Payload)
	case windows.Datetime:
		return text + "; the time was " + timeText(v.Datetime())
	case windows.String:
		return text + "; the value was " + strconv.Quote(cut(v.Str(), maxValue))
	case windows.Bigint:
		return fmt.Sprint(text, "; the value was ", v.Bigint())
	case windows.Float:
		return fmt.Sprint(text, "; the value was ", v.Float())
	default:
		return text + "; the value had the type " + v.Kind().String()
	}
}

// memberName returns a path that a device has chosen, or "" if it is unfit to be part of a command.
func memberName(path string) string {
	if len(path) > maxValue || strings.ContainsFunc(path, isOdd) {
		return ""
	}
	return path
}

func isOdd(r rune) bool {
	return !unicode.IsLetter(r) && !unicode.IsDigit(r) && !strings.ContainsRune("._", r)
}

// payloadText describes how an unreadable payload begins.
func payloadText(p []byte) string {
	switch {
	case len(p) == 0:
		return ""
	case len(p) > 5 && p[0] == 0 && (p[1] == 0 || p[5] == '{'): // a zero byte, and the schema's ID in four bytes
		return "; the payload seems to begin with a Schema Registry header, which needs the settings format and registry"
	case bytes.HasPrefix(p, []byte("Obj\x01")):
		return "; the payload is an Avro container file, which needs the format avro"
	}
	return fmt.Sprintf("; the payload begins with %q", p[:min(len(p), maxValue)])
}

func cut(s string, limit int) string {
	if len(s) <= limit {
		return s
	}
	return strings.ToValidUTF8(s[:limit], "") + "…"
}

func timeText(t windows.Tick) string { return t.Time().Format("2006-01-02T15:04:05.999Z") }
