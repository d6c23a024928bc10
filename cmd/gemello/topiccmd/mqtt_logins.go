package topiccmd

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"strings"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/features/pubsub/loginapi"
	"github.com/gemello/gemello/features/pubsub/logins"
	"github.com/gemello/gemello/features/pubsub/logins/passhash"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/textfile"
)

const mqttLoginsPath = "/mqtt/logins"

func newMQTTLoginsCmd(a *cli.App) *cobra.Command {
	return cli.CommandGroup("logins", "Manage the logins that many MQTT clients share",
		newLoginsSetCmd(a), newLoginsImportCmd(a), newLoginsListCmd(a), newLoginsDeleteCmd(a))
}

func newLoginsSetCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "set NAME", Short: "Create or change a shared login", Args: cobra.ExactArgs(1),
		Long: "Let any number of MQTT clients sign in with the user name NAME and one password. They may use all topics, unless " +
			"gemello mqtt allow --login names some. A sensor rule with --via login/NAME turns their messages into telemetry.\n\n" +
			"With --anonymous, the clients of those networks that send no user name or an unknown one use this login too.\n\n" +
			"What you leave out stays as it is. A change disconnects the login's clients.",
		Example: "gemello mqtt logins set mqtt-user --password-file password.txt\n" +
			"gemello mqtt logins set lan --anonymous 192.168.1.0/24\ngemello mqtt logins set mqtt-user --no-anonymous",
	}
	f, fs := cli.AddAdminFlags(a, cmd), cmd.Flags()
	passwordFile := fs.String("password-file", "", "read the password from this file, or from standard input for -")
	networks := fs.StringArray("anonymous", nil, "network whose clients need no user name, such as 192.168.1.0/24; repeat the flag for several networks")
	noAnonymous := fs.Bool("no-anonymous", false, "admit no clients without a user name")

	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		var change logins.Change
		switch err := logins.CheckName(args[0]); {
		case err != nil:
			return config.Usagef("%s: %v", cli.CommandName(cmd), err)
		case *noAnonymous && len(*networks) > 0:
			return config.Usagef("%s: give either --anonymous or --no-anonymous", cli.CommandName(cmd))
		case *noAnonymous || len(*networks) > 0:
			change.Anonymous = new(append([]string{}, *networks...))
		case *passwordFile == "":
			return config.Usagef("%s: give --password-file, --anonymous or --no-anonymous", cli.CommandName(cmd))
		}

		if *passwordFile != "" {
			password, err := readPassword(a, cmd, *passwordFile)
			if err != nil {
				return err
			}
			change.Password = &password
		}
		return changeLogins(f, cli.Call{Method: http.MethodPut, Path: mqttLoginsPath + "/" + url.PathEscape(args[0]), Body: change})
	}
	return cmd
}

// readPassword returns the one line of a file, or of standard input for -. Spaces belong to the password.
func readPassword(a *cli.App, cmd *cobra.Command, file string) (string, error) {
	_, text, err := a.ReadText(file, nil)
	if err != nil {
		return "", config.Usagef("%s: --password-file: %v", cli.CommandName(cmd), textfile.Hidden(err))
	}

	password := strings.TrimRight(string(text), "\r\n")
	_, hash, _ := strings.Cut(password, ":")
	hash, _, _ = strings.Cut(hash, ":") // a comment may follow
	_, notHash := passhash.Parse(hash)
	if password == "" || strings.Contains(password, "\n") || notHash == nil {
		return "", config.Usagef("%s: --password-file must have the password alone, on one line; Mosquitto's password file is for gemello mqtt logins import", cli.CommandName(cmd))
	}
	return password, nil
}

func changeLogins(f *cli.AdminFlags, call cli.Call) error {
	var out loginapi.Changes
	call.Into = &out

	return f.CallAndPrint(call, func() (err error) {
		f.App.Warn(out.Warnings...)
		for _, l := range out.Logins {
			_, err = fmt.Fprintln(f.App.Stdout, config.OneLine("login "+l.Name+": "+l.Result))
		}
		return err
	})
}

func newLoginsImportCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "import FILE", Short: "Create shared logins from Mosquitto's password file", Args: cobra.ExactArgs(1),
		Long: "Give each user in Mosquitto's password file a shared login with the same name and password. Use - for standard input. " +
			"A file with a bad line changes nothing.\n\n" +
			"An existing login gets the file's password, unless it was imported from the same line. " +
			"The hub replaces each hash with a slower one when its password is first used.",
		Example: "gemello mqtt logins import /etc/mosquitto/passwd",
	}
	f := cli.AddAdminFlags(a, cmd)

	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		_, text, err := a.ReadText(args[0], nil)
		if err != nil {
			return config.Usagef("%s: %v", cli.CommandName(cmd), textfile.Hidden(err))
		}
		return changeLogins(f, cli.Call{Method: http.MethodPost, Path: mqttLoginsPath, Body: loginapi.Import{PasswordFile: string(text)}})
	}
	return cmd
}

func newLoginsListCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "list", Short: "List the shared logins", Args: cobra.NoArgs,
		Long:    "List the shared logins. PASSWORD is \"imported\" until a client has signed in with a password from Mosquitto's file.",
		Example: "gemello mqtt logins list", Annotations: cli.ReadOnly(),
	}
	f := cli.AddAdminFlags(a, cmd)

	cmd.RunE = func(*cobra.Command, []string) error {
		var list loginapi.List
		return f.CallAndPrint(cli.Call{Method: http.MethodGet, Path: mqttLoginsPath, Into: &list}, func() error {
			w := cli.NewTable(a.Stdout)
			w.Printf("LOGIN\tPASSWORD\tANONYMOUS\tTOPICS\n")

			for _, l := range list.Logins {
				topics := "by rules"
				if l.AllTopics {
					topics = "all"
				}
				w.Printf("%s\t%s\t%s\t%s\n", l.Name, l.Password, cmp.Or(strings.Trim(fmt.Sprint(l.Anonymous), "[]"), "-"), topics)
				if l.Problem != "" {
					a.Warn(l.Problem)
				}
			}
			return w.Flush()
		})
	}
	return cmd
}

func newLoginsDeleteCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use: "delete NAME", Short: "Delete a shared login, and disconnect its clients", Args: cobra.ExactArgs(1),
		Long:    "Delete a shared login with its sessions. Its retained messages and the devices of its sensors stay.",
		Example: "gemello mqtt logins delete mqtt-user",
	}
	f := cli.AddAdminFlags(a, cmd)

	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if err := logins.CheckName(args[0]); err != nil {
			return config.Usagef("%s: %v", cli.CommandName(cmd), err)
		}
		return f.DeleteNamed(mqttLoginsPath+"/"+url.PathEscape(args[0]), "login "+args[0])
	}
	return cmd
}
