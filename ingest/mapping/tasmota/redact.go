package tasmota

import (
	"regexp"
	"strings"
)

var (
	// secretCommand matches the name of a command that sets a password, a token or a key. With a number, as in
	// MqttPassword2, Tasmota may hide the secret in its answer, but the command still has it.
	secretCommand = regexp.MustCompile(`(?i)\b((Mqtt|Web|Ifx)Password|Password\d|(Ifx|Tm)Token|LoRaWanAppKey)\d*\b`)
	// barePassword matches the short form of Password1. It is also a common word in the messages of other firmware.
	barePassword = regexp.MustCompile(`(?i)\bPassword\b`)
	// commandList matches the last level of a topic whose payload has whole commands.
	commandList = regexp.MustCompile(`(?i)^(Backlog\d?|Json|LOGGING)$`)
)

// Redact returns an empty JSON object for a command, an answer or a log line that names a command for a
// secret. It returns any other payload as it is.
func Redact(topic string, payload []byte) []byte {
	isMovedResult := strings.HasSuffix(topic, "/RESULT") && hasPrefixLevel(topic, "tele/") // by the command Prefix2
	mayBeTasmota := isMovedResult || hasPrefixLevel(topic, "stat/") || hasPrefixLevel(topic, "cmnd/")
	if !mayBeTasmota || len(payload) == 0 {
		return payload
	}

	last := topic[strings.LastIndexByte(topic, '/')+1:]
	inTopic := secretCommand.MatchString(last) || strings.EqualFold(last, "Password")
	inPayload := secretCommand.Match(payload) || (commandList.MatchString(last) && barePassword.Match(payload))
	if inTopic || inPayload {
		return []byte("{}")
	}
	return payload
}
