package cli

import (
	"cmp"
	"fmt"
	"net"
	"os"
	"strings"
	"time"

	"github.com/gemello/gemello/api/client"
	"github.com/gemello/gemello/cmd/gemello/cli/logins"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/internal/shellword"
	"github.com/gemello/gemello/internal/sockets"
	"github.com/gemello/gemello/internal/textfile"
)

// AdminTarget is the admin listener that a command talks to.
type AdminTarget struct {
	URL, CA string
	run     *datadir.RunInfo // nil unless the node was found through its data directory
}

// Client finds the node and the credential for it. --token-file goes before a login, and a login before
// the admin token in the node's data directory.
func (f *AdminFlags) Client() (*AdminClient, error) {
	t, err := f.Target()
	if err != nil {
		return nil, err
	}
	tokenFile := f.TokenFile
	if tokenFile == "" {
		l, found, err := f.App.Logins().Find(t.URL)
		switch {
		case err != nil:
			return nil, err
		case found && (t.run == nil || time.Now().Before(l.Expires)): // otherwise the admin token must keep working
			return f.ConnectWith(t, l)
		case t.run == nil:
			return nil, config.Usagef("--token-file is required with --admin, unless you have run gemello login; specify a file with your user's secret, or a copy of admin.token from the node's data directory")
		case found && !f.quiet:
			fmt.Fprintln(f.App.Stderr, "gemello: your login has expired, so this command uses the node's admin token; run gemello login or gemello logout")
		}
		tokenFile = t.run.TokenFile
	}
	token, err := textfile.Secret(tokenFile)
	if err != nil {
		return nil, config.Usagef("cannot read the admin token: %v; check the file's permissions, or specify another file with --token-file", err)
	}
	return f.Connect(t, strings.TrimSpace(token), "check --token-file")
}

// Target returns the listener in --admin, or else that of a node on this machine, or else that of a login.
func (f *AdminFlags) Target() (AdminTarget, error) {
	if f.Admin == "" {
		if err := f.selectLogin(); err != nil {
			return AdminTarget{}, err
		}
	}
	t := AdminTarget{URL: f.Admin, CA: f.CA}
	if t.URL == "" {
		var err error
		if t.run, err = f.FindNode(); err != nil {
			return t, err
		}
		if t.run.Admin == "" {
			return t, config.Usagef("the node in %q has its admin listener turned off; set listeners.admin and restart the node", f.Data)
		}
		t.URL, t.CA = t.run.Admin, cmp.Or(t.CA, t.run.CA)
	}
	if err := client.CheckURL(t.URL); err != nil {
		return t, config.Usagef("--admin: %v", err)
	}
	return t, nil
}

// selectLogin sets f.Admin to the user's only login, if nothing points to a node on this machine. As with
// the only running node, a command that changes the hub must name it.
func (f *AdminFlags) selectLogin() error {
	if f.NamesData() || f.TokenFile != "" {
		return nil
	}
	all := f.App.Logins().All()
	if _, err := os.Lstat(f.Data); len(all) == 0 || err == nil || len(f.App.runningNodes()) > 0 {
		return nil
	}
	switch {
	case len(all) > 1:
		return config.Usagef("you are logged in to %d hubs, so you must select one; add %s", len(all), AdminFlagsOf(all))
	case !IsReadOnly(f.Cmd) && CommandName(f.Cmd) != "login":
		return config.Usagef("%q changes the hub, so you must select the hub; add %s", CommandName(f.Cmd), AdminFlagsOf(all))
	case !f.quiet:
		fmt.Fprintf(f.App.Stderr, "gemello: using the hub of your only login (%s)\n", AdminFlagsOf(all))
	}
	f.Admin = all[0].URL
	return nil
}

// AdminFlagsOf lists the flags that select each of the logins.
func AdminFlagsOf(all []logins.Login) string {
	var flags []string
	for _, l := range all {
		flags = append(flags, "--admin "+shellword.Quote(l.URL))
	}
	return strings.Join(flags, " or ")
}

func (a *App) Logins() logins.Dir {
	if a == nil || a.LookupEnv == nil { // a client that no command line has created
		return ""
	}
	return logins.DirOf(a.LookupEnv)
}

func (f *AdminFlags) ConnectWith(t AdminTarget, l logins.Login) (*AdminClient, error) {
	t.CA = cmp.Or(t.CA, l.CA)
	return f.Connect(t, l.Token, "to use another credential, run gemello logout or add --token-file")
}

// Connect returns a client that sends a token. hint says what to do if the node refuses the token.
func (f *AdminFlags) Connect(t AdminTarget, token, hint string) (*AdminClient, error) {
	opts := client.Options{URL: t.URL, Token: token, TokenHint: hint, OnRequest: f.positions.ask, OnResponse: f.noteResponse}
	opts.CheckVersion = token != "" // a node tells its version only to a user, and a login changes nothing before it has one
	opts.ReadOnly = f.Cmd != nil && IsReadOnly(f.Cmd)
	if f.App != nil { // nil for a client that no command line has created
		opts.Dial = sockets.DialOrNil(f.App.Network)
	}
	if t.run != nil {
		opts.PID = t.run.PID
	}
	var err error
	if opts.TLS, err = ClientTLS(t.CA); err != nil {
		return nil, err
	}
	c, err := client.New(opts)
	if err != nil {
		return nil, err
	}
	return &AdminClient{Client: c, Run: t.run}, nil
}

// Reachable turns a listen address into one to dial.
func Reachable(addr string) string {
	host, port, err := net.SplitHostPort(addr)
	if ip := net.ParseIP(host); err == nil && (host == "" || ip != nil && ip.IsUnspecified()) {
		return net.JoinHostPort("127.0.0.1", port)
	}
	return addr
}
