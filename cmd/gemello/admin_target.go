package main

import (
	"cmp"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/internal/logins"
	"github.com/gemello/gemello/internal/textfile"
)

// adminTarget is the admin listener that a command talks to.
type adminTarget struct {
	url, ca string
	run     *datadir.RunInfo // nil unless the node was found through its data directory
}

// client finds the node and the credential for it. --token-file goes before a login, and a login before
// the admin token in the node's data directory.
func (f *adminFlags) client() (*adminClient, error) {
	t, err := f.target()
	if err != nil {
		return nil, err
	}
	tokenFile := f.tokenFile
	if tokenFile == "" {
		l, found, err := f.app.logins().Find(t.url)
		switch {
		case err != nil:
			return nil, err
		case found && (t.run == nil || time.Now().Before(l.Expires)): // otherwise the admin token must keep working
			return f.connectWith(t, l)
		case t.run == nil:
			return nil, config.Usagef("--token-file is required with --admin, unless you have run gemello login; specify a file with your user's secret, or a copy of admin.token from the node's data directory")
		case found && !f.quiet:
			fmt.Fprintln(f.app.stderr, "gemello: your login has expired, so this command uses the node's admin token; run gemello login or gemello logout")
		}
		tokenFile = t.run.TokenFile
	}
	token, err := textfile.Secret(tokenFile)
	if err != nil {
		return nil, config.Usagef("cannot read the admin token: %v; check the file's permissions, or specify another file with --token-file", err)
	}
	return f.connect(t, strings.TrimSpace(token), "check --token-file")
}

// target returns the listener in --admin, or else that of a node on this machine, or else that of a login.
func (f *adminFlags) target() (adminTarget, error) {
	if f.admin == "" {
		if err := f.selectLogin(); err != nil {
			return adminTarget{}, err
		}
	}
	t := adminTarget{url: f.admin, ca: f.ca}
	if t.url == "" {
		var err error
		if t.run, err = f.findNode(); err != nil {
			return t, err
		}
		if t.run.Admin == "" {
			return t, config.Usagef("the node in %q has its admin listener turned off; set listeners.admin and restart the node", f.data)
		}
		t.url, t.ca = t.run.Admin, cmp.Or(t.ca, t.run.CA)
	}
	if err := client.CheckURL(t.url); err != nil {
		return t, config.Usagef("--admin: %v", err)
	}
	return t, nil
}

// selectLogin sets f.admin to the user's only login, if nothing points to a node on this machine. As with
// the only running node, a command that changes the hub must name it.
func (f *adminFlags) selectLogin() error {
	if f.namesData() || f.tokenFile != "" {
		return nil
	}
	all := f.app.logins().All()
	if _, err := os.Lstat(f.data); len(all) == 0 || err == nil || len(f.app.runningNodes()) > 0 {
		return nil
	}
	switch {
	case len(all) > 1:
		return config.Usagef("you are logged in to %d hubs, so you must select one; add %s", len(all), adminFlagsOf(all))
	case !isReadOnly(f.cmd) && commandName(f.cmd) != "login":
		return config.Usagef("%q changes the hub, so you must select the hub; add %s", commandName(f.cmd), adminFlagsOf(all))
	case !f.quiet:
		fmt.Fprintf(f.app.stderr, "gemello: using the hub of your only login (%s)\n", adminFlagsOf(all))
	}
	f.admin = all[0].URL
	return nil
}

// adminFlagsOf lists the flags that select each of the logins.
func adminFlagsOf(all []logins.Login) string {
	var flags []string
	for _, l := range all {
		flags = append(flags, "--admin "+shellQuote(l.URL))
	}
	return strings.Join(flags, " or ")
}

func (a *app) logins() logins.Dir {
	if a == nil || a.lookupEnv == nil { // a client that no command line has created
		return ""
	}
	return logins.DirOf(a.lookupEnv)
}

func (f *adminFlags) connectWith(t adminTarget, l logins.Login) (*adminClient, error) {
	t.ca = cmp.Or(t.ca, l.CA)
	return f.connect(t, l.Token, "to use another credential, run gemello logout or add --token-file")
}

// connect returns a client that sends a token. hint says what to do if the node refuses the token.
func (f *adminFlags) connect(t adminTarget, token, hint string) (*adminClient, error) {
	opts := client.Options{URL: t.url, Token: token, TokenHint: hint, OnRequest: f.positions.ask, OnResponse: f.noteResponse}
	if t.run != nil {
		opts.PID = t.run.PID
	}
	var err error
	if opts.TLS, err = clientTLS(t.ca); err != nil {
		return nil, err
	}
	c, err := client.New(opts)
	if err != nil {
		return nil, err
	}
	return &adminClient{Client: c, run: t.run}, nil
}
