package main

import "github.com/spf13/cobra"

func newMQTTCmd(a *app) *cobra.Command {
	cmd := commandGroup("mqtt", "Manage the MQTT broker's clients, topics and rules")
	cmd.AddCommand(newMQTTStatusCmd(a), newMQTTClientsCmd(a), newMQTTDisconnectCmd(a), newMQTTTopicsCmd(a), newMQTTPublishCmd(a), newMQTTClearCmd(a))
	return cmd
}
