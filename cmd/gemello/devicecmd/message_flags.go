package devicecmd

import (
	"encoding/base64"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/textfile"
)

// newCommand is a cloud-to-device message as the admin API takes it.
type newCommand struct {
	Body       string            `json:"body,omitempty"`
	BodyBase64 string            `json:"bodyBase64,omitempty"`
	MessageID  string            `json:"messageId,omitempty"`
	Topic      string            `json:"mqttTopic,omitempty"`
	Ack        string            `json:"ack,omitempty"`
	Expiry     *time.Time        `json:"expiry,omitempty"`
	TTL        int64             `json:"ttlInSeconds,omitempty"` // only in a job
	Properties map[string]string `json:"properties,omitempty"`
}

// messageFlags describe a cloud-to-device message.
type messageFlags struct {
	body, file, ack, id, topic string
	properties                 []string
	expiry                     time.Duration
}

func addMessageFlags(cmd *cobra.Command) *messageFlags {
	m := &messageFlags{}
	fs := cmd.Flags()
	fs.StringVar(&m.body, "body", "", "message body")
	fs.StringVar(&m.file, "file", "", "read the message body from this file")
	fs.StringArrayVar(&m.properties, "property", nil, "application property as NAME=VALUE; can be repeated")
	fs.StringVar(&m.ack, "ack", "", "delivery feedback to request: none, positive, negative or full")
	fs.DurationVar(&m.expiry, "expiry", 0, "how long the message stays in the queue before it expires (default: the hub's commands.ttl setting)")
	fs.StringVar(&m.id, "message-id", "", "message ID, which also appears in the delivery feedback")
	fs.StringVar(&m.topic, "topic", "", "publish the message on this MQTT topic when the device has subscribed to it; needs the setting mqtt.generic")
	return m
}

// message checks the flags and returns the message without its expiry. Usage errors name the command.
func (m *messageFlags) message(command string) (newCommand, error) {
	in := newCommand{MessageID: m.id, Topic: m.topic, Ack: m.ack, Properties: map[string]string{}}
	content := []byte(m.body)
	if m.file != "" {
		if m.body != "" {
			return in, config.Usagef("%s: --body and --file cannot be used together", command)
		}
		var err error
		if content, err = textfile.Read(m.file); err != nil {
			return in, config.Usagef("%s: cannot read the file given with --file: %v", command, err)
		}
	}
	if utf8.Valid(content) {
		in.Body = string(content)
	} else {
		in.BodyBase64 = base64.StdEncoding.EncodeToString(content)
	}
	if m.expiry < 0 {
		return in, config.Usagef("invalid value %s for --expiry; use a positive duration such as 10m", m.expiry)
	}
	for _, p := range m.properties {
		name, value, ok := strings.Cut(p, "=")
		if !ok || name == "" {
			return in, config.Usagef("invalid value %s for --property; use NAME=VALUE", config.QuoteValue(p))
		}
		in.Properties[name] = value
	}
	return in, nil
}
