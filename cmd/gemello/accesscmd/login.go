package accesscmd

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/cmd/gemello/cli"
	"github.com/gemello/gemello/cmd/gemello/cli/logins"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/internal/printable"
)

// askForLoginEvery is how often gemello login asks whether its code has been confirmed.
const askForLoginEvery = time.Second

func NewLoginCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "login",
		Short: "Sign in to a hub with single sign-on",
		Long: "Print a code, and wait until you have confirmed it in the web console. Later commands to the same URL then run with your name " +
			"and role, and need neither --token-file nor --ca. The login ends when your sign-in at the identity provider is older than oidc.session.\n\n" +
			"The token is stored in ~/.config/gemello/logins, in a file that only you can read.",
		Args:    cobra.NoArgs,
		Example: "gemello login --admin https://hub.example.com:7080",
	}
	f := addLoginFlags(a, cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		ctx, stop := a.Interruptible(cmd.Context())
		defer stop()
		return login(ctx, f)
	}
	return cmd
}

func NewLogoutCmd(a *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "logout",
		Short: "End the login to a hub",
		Long: "End a login of gemello login on the hub, and delete its token from this machine. If you are logged in to only one hub, " +
			"you can leave out --admin. Your sessions in the console and at the identity provider continue.",
		Args:    cobra.NoArgs,
		Example: "gemello logout\ngemello logout --admin https://hub.example.com:7080",
	}
	f := addLoginFlags(a, cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		ctx, stop := a.Interruptible(cmd.Context())
		defer stop()
		return logout(ctx, f)
	}
	return cmd
}

func addLoginFlags(a *cli.App, cmd *cobra.Command) *cli.AdminFlags {
	f := cli.AddAdminFlags(a, cmd)
	cmd.Flags().Lookup("admin").Usage = "URL of a remote node's admin listener"
	cmd.Flags().Lookup("token-file").Hidden = true
	cmd.PreRunE = func(*cobra.Command, []string) error {
		if f.TokenFile != "" {
			return config.Usagef("--token-file cannot be used with %q; pass a secret directly to the other commands", cli.CommandName(cmd))
		}
		return nil
	}
	return f
}

// finishedLogin is what the hub says about a confirmed login, without the token.
type finishedLogin struct {
	Actor   string    `json:"actor"`
	Role    string    `json:"role"`
	Topics  []string  `json:"topics,omitempty"`
	Devices string    `json:"devices,omitempty"`
	Expires time.Time `json:"expires"`
}

func login(ctx context.Context, f *cli.AdminFlags) error {
	t, err := f.Target()
	if err != nil {
		return err
	}
	dir := f.App.Logins()
	if err := dir.Create(); err != nil { // before the person goes to the console
		return err
	}
	earlier, hadLogin, _ := dir.Find(t.URL) // a damaged file is replaced
	if t.CA == "" {
		t.CA = earlier.CA
	} else if t.CA, err = filepath.Abs(t.CA); err != nil {
		return fmt.Errorf("--ca: %w", err)
	}
	c, err := f.Connect(t, "", "")
	if err != nil {
		return err
	}
	defer c.Close()
	token, person, err := awaitLogin(ctx, f, c)
	if err != nil {
		return err
	}
	if err := dir.Save(logins.Login{URL: c.URL(), CA: t.CA, Actor: person.Actor, Token: token, Expires: person.Expires}); err != nil {
		return err
	}
	if hadLogin {
		_ = endLogin(ctx, f, t, earlier) // its token is gone from this machine, and expires anyway
	}
	if f.JSON {
		return f.PrintJSON(person)
	}
	_, err = fmt.Fprintln(f.App.Stdout, printable.Text(fmt.Sprintf("logged in to %s as %s, with the role %s%s, until %s",
		c.URL(), person.Actor, person.Role, cli.UnlessEmpty(" for the devices %s", person.Devices), person.Expires.Format(time.RFC3339))))
	return err
}

// awaitLogin prints a code, and returns the token when the person has confirmed that code.
func awaitLogin(ctx context.Context, f *cli.AdminFlags, c *cli.AdminClient) (token string, _ finishedLogin, _ error) {
	var started struct {
		Secret, Code, Console string
		ExpiresInSeconds      int
	}
	if err := c.Call(ctx, "POST", "/login/start", nil, nil, nil, &started); client.StatusOf(err) == http.StatusUnauthorized {
		return "", finishedLogin{}, fmt.Errorf("the hub at %s has no single sign-on; pass your user's secret to commands with --token-file, or ask an admin to set oidc.issuer", c.URL())
	} else if err != nil {
		return "", finishedLogin{}, err
	}
	fmt.Fprintf(f.App.Stderr, "Open %s/#/login in a browser, and enter this code:\n\n    %s\n\nWaiting until you have confirmed the code.\n",
		printable.Text(started.Console), printable.Text(started.Code))
	waiting, cancel := context.WithTimeout(ctx, time.Duration(started.ExpiresInSeconds)*time.Second)
	defer cancel()
	var unreachable error
	for pause.For(waiting, askForLoginEvery) {
		var finished struct {
			Token string `json:"token"`
			finishedLogin
		}
		err := c.Call(ctx, "POST", "/login/finish", nil, nil, map[string]string{"secret": started.Secret}, &finished)
		switch status := client.StatusOf(err); {
		case finished.Token != "":
			return finished.Token, finished.finishedLogin, nil
		case status != 0 && status != http.StatusTooManyRequests && status < http.StatusInternalServerError:
			return "", finishedLogin{}, err
		}
		unreachable = err // a node may be restarting
	}
	switch {
	case ctx.Err() != nil:
		return "", finishedLogin{}, ctx.Err()
	case unreachable != nil:
		return "", finishedLogin{}, unreachable
	}
	return "", finishedLogin{}, errors.New("the code has expired, because nobody has confirmed it; run gemello login again")
}

func logout(ctx context.Context, f *cli.AdminFlags) error {
	dir := f.App.Logins()
	if f.Admin == "" && !f.NamesData() {
		switch all := dir.All(); len(all) {
		case 0:
			return errors.New("you are not logged in to any hub")
		case 1:
			f.Admin = all[0].URL
		default:
			return config.Usagef("you are logged in to %d hubs, so you must select one; add %s", len(all), cli.AdminFlagsOf(all))
		}
	}
	t, err := f.Target()
	if err != nil {
		return err
	}
	l, found, err := dir.Find(t.URL)
	if err != nil {
		return err
	} else if !found {
		return fmt.Errorf("you are not logged in to %s", t.URL)
	}
	if err := dir.Remove(l.URL); err != nil {
		return err
	}
	if err := endLogin(ctx, f, t, l); err != nil {
		return fmt.Errorf("deleted the token from this machine, but the hub accepts a copy of it until %s: %w", l.Expires.Format(time.RFC3339), err)
	}
	if f.JSON {
		return f.PrintJSON(map[string]string{"loggedOut": l.URL})
	}
	_, err = fmt.Fprintf(f.App.Stdout, "logged out of %s\n", l.URL)
	return err
}

// endLogin makes the hub refuse the token of a login.
func endLogin(ctx context.Context, f *cli.AdminFlags, t cli.AdminTarget, l logins.Login) error {
	c, err := f.ConnectWith(t, l)
	if err != nil {
		return err
	}
	defer c.Close()
	if err := c.Call(ctx, "DELETE", "/session", nil, nil, nil, nil); client.StatusOf(err) != http.StatusUnauthorized {
		return err
	}
	return nil
}
