package topiccmd

import (
	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/gemello/cli"
)

func NewMQTTCmd(a *cli.App) *cobra.Command {
	return cli.CommandGroup("mqtt", "Manage the MQTT broker's clients, topics and rules",
		newMQTTStatusCmd(a), newMQTTClientsCmd(a), newMQTTDisconnectCmd(a), newMQTTTopicsCmd(a), newMQTTPublishCmd(a), newMQTTClearCmd(a),
		newMQTTAllowCmd(a), newMQTTRulesCmd(a), newMQTTRevokeCmd(a), newMQTTCheckCmd(a), newMQTTSensorsCmd(a),
		newMQTTLoginsCmd(a), newMQTTCopyCmd(a))
}
