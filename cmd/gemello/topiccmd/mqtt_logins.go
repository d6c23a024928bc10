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
	"github.com/gemello/gemello/features/pubsub/mosquitto"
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
		Long: "Let any number of MQTT clients sign in with the user name NAME and one password. They have the topics that " +
			"gemello mqtt allow --login gives them. A sensor rule with --via login/NAME turns their messages into telemetry, " +
			"and lets them publish what it matches. With --all-topics, they may use all topics until the login gets its first rule from gemello mqtt allow.\n\n" +
			"With --anonymous, the clients of those networks that send no user name or an unknown one use this login too.\n\n" +
			"What you leave out stays as it is. A new password or network disconnects the login's clients.",
		Example: "gemello mqtt logins set mqtt-user --password-file password.txt\n" +
			"gemello mqtt logins set lan --anonymous 192.168.1.0/24\ngemello mqtt logins set mqtt-user --no-anonymous",
	}
	f, fs := cli.AddAdminFlags(a, cmd), cmd.Flags()
	passwordFile := fs.String("password-file", "", "read the password from this file, or from standard input for -")
	networks := fs.StringArray("anonymous", nil, "network whose clients need no user name, such as 192.168.1.0/24; repeat the flag for several networks")
	noAnonymous := fs.Bool("no-anonymous", false, "admit no clients without a user name")
	allTopics := fs.Bool("all-topics", false, "let a login without rules use all topics; --all-topics=false ends that")

	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		var change logins.Change
		if fs.Changed("all-topics") {
			change.AllTopics = allTopics
		}

		switch err := logins.CheckName(args[0]); {
		case err != nil:
			return config.Usagef("%s: %v", cli.CommandName(cmd), err)
		case *noAnonymous && len(*networks) > 0:
			return config.Usagef("%s: give either --anonymous or --no-anonymous", cli.CommandName(cmd))
		case *noAnonymous || len(*networks) > 0:
			change.Anonymous = new(append([]string{}, *networks...))
		case *passwordFile == "" && change.AllTopics == nil:
			return config.Usagef("%s: give --password-file, --anonymous, --no-anonymous or --all-topics", cli.CommandName(cmd))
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
		Use: "import FILE", Short: "Create shared logins from Mosquitto's password file and ACL", Args: cobra.ExactArgs(1),
		Long: "Give each user in Mosquitto's password file a shared login with the same name and password. Use - for standard input. " +
			"A file with a bad line changes nothing.\n\n" +
			"Each login gets the topics that Mosquitto's ACL gives its user, as rules. Without --acl, the ACL is the one that the mosquitto.conf beside FILE names. " +
			"Without an ACL, a new login gets the setting \"all topics\".\n\n" +
			"An existing login gets the file's password, unless it was imported from the same line. The ACL replaces the rules of an earlier import. " +
			"The hub replaces each hash with a slower one when its password is first used.",
		Example: "gemello mqtt logins import /etc/mosquitto/passwd\ngemello mqtt logins import passwd --acl acl",
	}
	f := cli.AddAdminFlags(a, cmd)
	aclFile := cmd.Flags().String("acl", "", "Mosquitto's ACL file, or - for standard input (default: as in the mosquitto.conf beside FILE)")

	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if args[0] == "-" && *aclFile == "-" {
			return config.Usagef("%s: only one of FILE and --acl can be standard input", cli.CommandName(cmd))
		}
		_, text, err := a.ReadText(args[0], nil)
		if err != nil {
			return config.Usagef("%s: %v", cli.CommandName(cmd), textfile.Hidden(err))
		}
		acl, err := readACL(a, args[0], *aclFile)
		if err != nil {
			return config.Usagef("%s: %v", cli.CommandName(cmd), err)
		}

		return changeLogins(f, cli.Call{Method: http.MethodPost, Path: mqttLoginsPath, Body: loginapi.Import{PasswordFile: string(text), ACL: acl}})
	}
	return cmd
}

// readACL returns the ACL that --acl or Mosquitto's configuration names, or nil if there is none.
func readACL(a *cli.App, passwordFile, aclFile string) (*mosquitto.File, error) {
	if aclFile != "" {
		_, text, err := a.ReadText(aclFile, textfile.HashComments)
		if err != nil {
			return nil, fmt.Errorf("--acl: %w", err)
		}
		return &mosquitto.File{Text: string(text), UserIsClientID: passwordFile != "-" && mosquitto.UserIsClientID(passwordFile)}, nil
	}
	if passwordFile == "-" {
		return nil, nil
	}

	path, acl, err := mosquitto.FindACL(passwordFile)
	if err != nil {
		return nil, fmt.Errorf("cannot take the ACL from Mosquitto's configuration: %w; "+
			"name the ACL with --acl, or give every user all topics by importing a copy of the password file from another directory", err)
	}
	if path == "" {
		return nil, nil
	}
	fmt.Fprintln(a.Stderr, config.OneLine("using the ACL "+path))
	return &acl, nil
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
				w.Printf("%s\t%s\t%s\t%s\n", l.Name, l.Password, cmp.Or(strings.Trim(fmt.Sprint(l.Anonymous), "[]"), "-"), describeLoginTopics(l))
				if l.Problem != "" {
					a.Warn(l.Problem)
				}
			}
			return w.Flush()
		})
	}
	return cmd
}

func describeLoginTopics(l loginapi.Login) string {
	switch {
	case l.AllTopics:
		return "all topics"
	case l.IsNothing():
		return "none"
	case !l.HasRules:
		return "by sensor rules"
	case len(l.SensorRules) > 0:
		return "by rules and sensor rules"
	}
	return "by rules"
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
