package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/logins"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/internal/printable"
)

// askForLoginEvery is how often gemello login asks whether its code has been confirmed.
const askForLoginEvery = time.Second

func newLoginCmd(a *app) *cobra.Command {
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
		ctx, stop := interruptible(cmd.Context())
		defer stop()
		return f.login(ctx)
	}
	return cmd
}

func newLogoutCmd(a *app) *cobra.Command {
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
		ctx, stop := interruptible(cmd.Context())
		defer stop()
		return f.logout(ctx)
	}
	return cmd
}

func addLoginFlags(a *app, cmd *cobra.Command) *adminFlags {
	f := addAdminFlags(a, cmd)
	cmd.Flags().Lookup("admin").Usage = "URL of a remote node's admin listener"
	cmd.Flags().Lookup("token-file").Hidden = true
	cmd.PreRunE = func(*cobra.Command, []string) error {
		if f.tokenFile != "" {
			return config.Usagef("--token-file cannot be used with %q; pass a secret directly to the other commands", commandName(cmd))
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

func (f *adminFlags) login(ctx context.Context) error {
	t, err := f.target()
	if err != nil {
		return err
	}
	dir := f.app.logins()
	if err := dir.Create(); err != nil { // before the person goes to the console
		return err
	}
	earlier, hadLogin, _ := dir.Find(t.url) // a damaged file is replaced
	if t.ca == "" {
		t.ca = earlier.CA
	} else if t.ca, err = filepath.Abs(t.ca); err != nil {
		return fmt.Errorf("--ca: %w", err)
	}
	c, err := f.connect(t, "", "")
	if err != nil {
		return err
	}
	defer c.Close()
	token, person, err := f.awaitLogin(ctx, c)
	if err != nil {
		return err
	}
	if err := dir.Save(logins.Login{URL: c.URL(), CA: t.ca, Actor: person.Actor, Token: token, Expires: person.Expires}); err != nil {
		return err
	}
	if hadLogin {
		_ = f.endLogin(ctx, t, earlier) // its token is gone from this machine, and expires anyway
	}
	if f.json {
		return f.printJSON(person)
	}
	_, err = fmt.Fprintln(f.app.stdout, printable.Text(fmt.Sprintf("logged in to %s as %s, with the role %s%s, until %s",
		c.URL(), person.Actor, person.Role, unlessEmpty(" for the devices %s", person.Devices), person.Expires.Format(time.RFC3339))))
	return err
}

// awaitLogin prints a code, and returns the token when the person has confirmed that code.
func (f *adminFlags) awaitLogin(ctx context.Context, c *adminClient) (token string, _ finishedLogin, _ error) {
	var started struct {
		Secret, Code, Console string
		ExpiresInSeconds      int
	}
	if err := c.Call(ctx, "POST", "/login/start", nil, nil, nil, &started); client.StatusOf(err) == http.StatusUnauthorized {
		return "", finishedLogin{}, fmt.Errorf("the hub at %s has no single sign-on; pass your user's secret to commands with --token-file, or ask an admin to set oidc.issuer", c.URL())
	} else if err != nil {
		return "", finishedLogin{}, err
	}
	fmt.Fprintf(f.app.stderr, "Open %s/#/login in a browser, and enter this code:\n\n    %s\n\nWaiting until you have confirmed the code.\n",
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

func (f *adminFlags) logout(ctx context.Context) error {
	dir := f.app.logins()
	if f.admin == "" && !f.namesData() {
		switch all := dir.All(); len(all) {
		case 0:
			return errors.New("you are not logged in to any hub")
		case 1:
			f.admin = all[0].URL
		default:
			return config.Usagef("you are logged in to %d hubs, so you must select one; add %s", len(all), adminFlagsOf(all))
		}
	}
	t, err := f.target()
	if err != nil {
		return err
	}
	l, found, err := dir.Find(t.url)
	if err != nil {
		return err
	} else if !found {
		return fmt.Errorf("you are not logged in to %s", t.url)
	}
	if err := dir.Remove(l.URL); err != nil {
		return err
	}
	if err := f.endLogin(ctx, t, l); err != nil {
		return fmt.Errorf("deleted the token from this machine, but the hub accepts a copy of it until %s: %w", l.Expires.Format(time.RFC3339), err)
	}
	if f.json {
		return f.printJSON(map[string]string{"loggedOut": l.URL})
	}
	_, err = fmt.Fprintf(f.app.stdout, "logged out of %s\n", l.URL)
	return err
}

// endLogin makes the hub refuse the token of a login.
func (f *adminFlags) endLogin(ctx context.Context, t adminTarget, l logins.Login) error {
	c, err := f.connectWith(t, l)
	if err != nil {
		return err
	}
	defer c.Close()
	if err := c.Call(ctx, "DELETE", "/session", nil, nil, nil, nil); client.StatusOf(err) != http.StatusUnauthorized {
		return err
	}
	return nil
}
