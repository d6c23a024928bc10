package devicecmd

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/hub/config"
)

const (
	// apiVersion is what a client without an SDK says that it speaks.
	apiVersion = "2021-04-12"
	// maxTokenLife keeps a token that was written into a program from being a key.
	maxTokenLife = 365 * 24 * time.Hour
)

func NewTokenCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "token (--device ID [--module M] | --policy NAME)",
		Short: "Print a SAS token for a device or an access policy",
		Long: "Print a shared access signature (SAS) token, signed with the key of a device, a module or a shared access " +
			"policy. Use the token as an MQTT password or as the Authorization header of an HTTPS request.\n\n" +
			"With --mqtt, the command prints all the settings that a plain MQTT client needs.",
		Args:        cobra.NoArgs,
		Example:     "gemello token --device sensor-1\ngemello token --device sensor-1 --mqtt",
		Annotations: cli.ReadOnly(),
	}
	f := cli.AddAdminFlags(a, cmd)
	var of cli.CredentialOf
	addCredentialFlags(&of, cmd)
	life := cmd.Flags().Duration("for", time.Hour, "how long the token is valid")
	settings := cmd.Flags().Bool("mqtt", false, "print the MQTT host, port, client ID, user name, password and topics")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if err := checkCredential(&of, "token"); err != nil {
			return err
		}
		switch {
		case *life <= 0 || *life > maxTokenLife:
			return config.Usagef("invalid value %v for --for; use a positive duration of at most %v", *life, maxTokenLife)
		case *settings && of.Device == "":
			return config.Usagef("token: --mqtt requires --device ID, because only devices and modules connect over MQTT")
		}
		return f.WithClient(cmd, func(ctx context.Context, c *cli.AdminClient) error {
			text, err := c.ConnectionString(ctx, of)
			if err != nil {
				return err
			}
			cs, err := credential.ParseConnectionString(text)
			if err != nil {
				return err
			}
			t := newClientToken(cs, time.Now().Add(*life))
			if !*settings {
				t.MQTT = nil
			} else if c.Run != nil && c.Run.Ports["mqtts"] != 0 {
				t.MQTT.Port = c.Run.Ports["mqtts"]
			}
			if f.JSON {
				return f.PrintJSON(t)
			}
			_, err = fmt.Fprint(a.Stdout, t.text())
			return err
		})
	}
	return cmd
}

// clientToken is a token with what its user is to be told beside it.
type clientToken struct {
	Token   string        `json:"token"`
	Expires time.Time     `json:"expires"`
	MQTT    *mqttSettings `json:"mqtt,omitempty"`
}

type mqttSettings struct {
	Host      string `json:"host"`
	Port      int    `json:"port"`
	ClientID  string `json:"clientId"`
	UserName  string `json:"userName"`
	Publish   string `json:"publish"`
	Subscribe string `json:"subscribe"`
}

func newClientToken(cs credential.ConnectionString, expires time.Time) clientToken {
	resource := cs.HostName
	if cs.DeviceID == "" {
		return clientToken{Token: credential.Sign(resource, expires, cs.Key, cs.KeyName), Expires: expires.UTC()}
	}
	id, path := cs.DeviceID, "devices/"+cs.DeviceID
	if cs.ModuleID != "" {
		id, path = id+"/"+cs.ModuleID, path+"/modules/"+cs.ModuleID
	}
	return clientToken{
		Token: credential.Sign(resource+"/"+path, expires, cs.Key, ""), Expires: expires.UTC(),
		MQTT: &mqttSettings{
			Host: cs.HostName, Port: 8883, ClientID: id, UserName: cs.HostName + "/" + id + "/?api-version=" + apiVersion,
			Publish: path + "/messages/events/", Subscribe: path + "/messages/devicebound/#",
		},
	}
}

func (t *clientToken) text() string {
	m := t.MQTT
	if m == nil {
		return t.Token + "\n"
	}
	var b strings.Builder
	for _, l := range [][2]string{
		{"host", m.Host}, {"port", fmt.Sprint(m.Port)}, {"client id", m.ClientID}, {"user name", m.UserName}, {"password", t.Token},
		{"publish to", m.Publish}, {"subscribe to", m.Subscribe},
	} {
		fmt.Fprintf(&b, "%-13s %s\n", l[0], l[1])
	}
	return b.String()
}
