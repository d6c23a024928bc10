package devicecmd

import (
	"encoding/json"
	"strings"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/hub/config"
)

// methodRequest is a direct method call as the admin API takes it, without its timeouts.
type methodRequest struct {
	Name          string          `json:"methodName,omitempty"`
	Topic         string          `json:"mqttTopic,omitempty"`
	ResponseTopic string          `json:"mqttResponseTopic,omitempty"`
	Payload       json.RawMessage `json:"payload"`
}

// methodFlags describe a direct method call. The command's second argument is the method's name.
type methodFlags struct {
	payload, topic, responseTopic string
}

func addMethodFlags(cmd *cobra.Command) *methodFlags {
	m := &methodFlags{}
	fs := cmd.Flags()
	fs.StringVar(&m.payload, "payload", "null", "payload of the method: JSON (any text with --topic), @FILE or - for standard input")
	fs.StringVar(&m.topic, "topic", "", "publish the payload on this MQTT topic instead of invoking the method NAME; needs --response-topic")
	fs.StringVar(&m.responseTopic, "response-topic", "", "MQTT topic on which the device's next message is the response")
	cmd.Args = func(cmd *cobra.Command, args []string) error {
		if m.topic != "" || m.responseTopic != "" {
			return cobra.RangeArgs(1, 2)(cmd, args) // request explains why a name is wrong
		}
		return cobra.ExactArgs(2)(cmd, args)
	}
	return m
}

// request checks the flags and arguments, and returns the call. Usage errors name the command.
func (m *methodFlags) request(a *cli.App, cmd *cobra.Command, args []string) (r methodRequest, err error) {
	command := cmd.Parent().Name() + " " + cmd.Name()
	switch {
	case m.topic == "" && m.responseTopic == "":
		r.Name = args[1]
		r.Payload, err = a.JSONArgument(command+": --payload", m.payload)
		return r, err
	case m.topic == "" || m.responseTopic == "":
		return r, config.Usagef("%s: --topic and --response-topic must be used together", command)
	case len(args) > 1:
		return r, config.Usagef("%s: a call with --topic has no method name; remove %s, or pass it with --payload", command, config.QuoteValue(args[1]))
	}
	r.Topic, r.ResponseTopic = m.topic, m.responseTopic
	if !cmd.Flags().Changed("payload") {
		return r, nil
	}
	text, err := textArgument(a, command+": --payload", m.payload)
	if err == nil {
		r.Payload, err = json.Marshal(text) // the hub publishes the text of a JSON string
	}
	return r, err
}

// textArgument reads a value that is text, @FILE or - for standard input. what names it in messages.
func textArgument(a *cli.App, what, value string) (string, error) {
	file, named := strings.CutPrefix(value, "@")
	if !named && value != "-" {
		return value, cli.Typed(what, value)
	}
	_, text, err := a.ReadText(file, nil)
	if err != nil {
		return "", config.Usagef("%s: %v", what, err)
	}
	return string(text), nil
}
