package main

import "github.com/spf13/cobra"

func newMQTTCmd(a *app) *cobra.Command {
	return commandGroup("mqtt", "Manage the MQTT broker's clients, topics and rules",
		newMQTTStatusCmd(a), newMQTTClientsCmd(a), newMQTTDisconnectCmd(a), newMQTTTopicsCmd(a), newMQTTPublishCmd(a), newMQTTClearCmd(a),
		newMQTTAllowCmd(a), newMQTTRulesCmd(a), newMQTTRevokeCmd(a), newMQTTCheckCmd(a))
}
