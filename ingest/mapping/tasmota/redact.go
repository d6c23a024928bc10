package tasmota

import (
	"regexp"
	"strings"
)

// secretCommand matches the name of a command that sets a password or a token.
var secretCommand = regexp.MustCompile(`(?i)\b((Mqtt|Web|Ifx)Password|Password[12]|(Ifx|Tm)Token)\b`)

// Redact returns an empty JSON object for a command, an answer or a log line that names a command for a
// password or a token. It returns any other payload as it is.
func Redact(topic string, payload []byte) []byte {
	isMovedResult := strings.HasSuffix(topic, "/RESULT") && hasPrefixLevel(topic, "tele/") // by the command Prefix2
	mayBeTasmota := isMovedResult || hasPrefixLevel(topic, "stat/") || hasPrefixLevel(topic, "cmnd/")
	if !mayBeTasmota || len(payload) == 0 {
		return payload
	}

	last := topic[strings.LastIndexByte(topic, '/')+1:]
	isPassword := strings.EqualFold(last, "Password") // without its number
	if isPassword || secretCommand.MatchString(last) || secretCommand.Match(payload) {
		return []byte("{}")
	}
	return payload
}
