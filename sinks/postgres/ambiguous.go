package postgres

import (
	"bytes"
	"encoding/base64"
	"encoding/hex"
	"regexp"
	"strings"

	"github.com/gemello/gemello/sinks/rows"
)

// twoMonths matches a date that begins with two numbers of which either could be the month.
var twoMonths = regexp.MustCompile(`(?:^|[^\d./:-])0?([1-9]|1[0-2])[-./ ]+0?([1-9]|1[0-2])[-./ ]+\d\d`)

// warnOfDate warns of a date whose meaning depends on a setting of the server.
func (s *Sink) warnOfDate(t *table, c *column, v *rows.Value) {
	if !c.hasDates || t.ours || s.hasDateStyle || beginsWithYear(v.Text) {
		return
	}
	for _, m := range twoMonths.FindAllSubmatch(v.Text, -1) {
		if !bytes.Equal(m[1], m[2]) {
			s.warn("column %q of table %s receives dates whose day and month could be swapped; add datestyle=DMY (day first) or datestyle=MDY (month first) to the URL, and check the stored rows", c.name, t.name)
			return
		}
	}
}

func beginsWithYear(text []byte) bool {
	return len(text)-len(bytes.TrimLeft(text, "0123456789")) >= len("2006")
}

// appendBytes appends a string for a bytea column, and reports false if the URL promises Base64 and
// the string is something else. The sink does not guess, because a word such as "open" is Base64 too.
func (s *Sink) appendBytes(b []byte, t *table, c *column, text []byte) (_ []byte, faithful bool) {
	input := s.pool.settings["bytea_input"]
	if input == "text" || len(text) == 0 || bytes.HasPrefix(text, []byte(`\x`)) {
		return appendEscaped(b, text), true
	}
	encoding := base64.RawStdEncoding
	if bytes.ContainsAny(text, "-_") {
		encoding = base64.RawURLEncoding
	}
	decoded, err := encoding.DecodeString(strings.TrimRight(string(text), "=\r\n"))
	if err == nil && input == "base64" {
		return hex.AppendEncode(append(b, `\\x`...), decoded), true
	}
	if err == nil && len(text)%4 == 0 {
		s.warn("column %q of table %s stores the letters of text that looks like Base64; add bytea_input=base64 to the URL to store the decoded bytes, or bytea_input=text to keep the letters", c.name, t.name)
	}
	return appendEscaped(b, text), input == ""
}
