package loginapi

import (
	"context"
	"fmt"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/features/pubsub/logins"
	"github.com/gemello/gemello/features/pubsub/mosquitto"
	"github.com/gemello/gemello/features/pubsub/rights"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/internal/shellword"
	"github.com/gemello/gemello/internal/users"
)

// maxBody is enough for a password file and an ACL with the most users that a hub can have.
const maxBody = 4 << 20

// Options configure the routes.
type Options struct {
	Logins *logins.Store
	Topics func(login string) rights.LoginTopics
	Config *config.Config
}

// Routes returns the routes of shared logins.
func Routes(o Options) []rest.Route {
	return []rest.Route{
		{Method: "GET", Path: "mqtt/logins", Name: "list_mqtt_logins", Right: users.Administer, Handle: o.list},
		{Method: "POST", Path: "mqtt/logins", Name: "import_mqtt_logins", Right: users.Administer, Handle: o.importFile},
		{Method: "PUT", Path: "mqtt/logins/{login}", Name: "set_mqtt_login", Right: users.Administer, Handle: o.set},
		{Method: "DELETE", Path: "mqtt/logins/{login}", Name: "delete_mqtt_login", Right: users.Administer, Handle: o.delete},
	}
}

// Login is a shared login as people see it.
type Login struct {
	Name      string         `json:"name"`
	Password  string         `json:"password"` // "set", "imported" or "none"
	Anonymous []netip.Prefix `json:"anonymous,omitempty"`
	rights.LoginTopics
	Created time.Time `json:"created,omitzero"`
	Changed time.Time `json:"changed,omitzero"`
	Problem string    `json:"problem,omitempty"`
}

// List has all logins of a hub.
type List struct {
	Logins []Login `json:"logins"`
}

// Import is the body of POST mqtt/logins.
type Import struct {
	PasswordFile string          `json:"passwordFile"`
	ACL          *mosquitto.File `json:"acl,omitempty"`
}

// Changes is the response to a change of logins.
type Changes struct {
	Logins   []logins.Result `json:"logins"`
	Warnings []string        `json:"warnings,omitempty"`
}

func (o Options) list(ctx context.Context, c *rest.Call) error {
	all, err := o.Logins.List(ctx)
	if err != nil {
		return err
	}

	out := List{Logins: []Login{}}
	for _, l := range all {
		shown := Login{Name: l.Name, Password: "set", Anonymous: l.Anonymous, LoginTopics: o.Topics(l.Name), Created: l.Created, Changed: l.Changed}
		if l.SealedHash == nil {
			shown.Password = "none"
		} else if l.Imported {
			shown.Password = "imported"
		}
		if l.Unreadable() {
			shown.Problem = "the stored login " + l.Name + " is damaged or from a newer version of gemello; set it again or delete it"
		}
		out.Logins = append(out.Logins, shown)
	}
	return c.Reply(http.StatusOK, rest.Marshal(out))
}

func (o Options) importFile(ctx context.Context, c *rest.Call) error {
	var in Import
	if err := c.Decode(maxBody, &in); err != nil {
		return err
	}

	results, warnings, err := o.Logins.Import(ctx, in.PasswordFile, in.ACL, c.Audit)
	if err != nil {
		return err
	}

	if open := o.namesWith(results, func(t rights.LoginTopics) bool { return t.AllTopics }); in.ACL == nil && len(open) > 0 {
		warnings = append(warnings, fmt.Sprintf("without an ACL, %s may use all topics; to limit a login, import again with --acl, or add its first rule with 'gemello mqtt allow --login'", listed(open)))
	}
	warnings = slices.Concat(warnings, o.topicWarnings(results), o.warnings(true))
	return c.Reply(http.StatusOK, rest.Marshal(Changes{Logins: results, Warnings: warnings}))
}

func (o Options) set(ctx context.Context, c *rest.Call) error {
	var in logins.Change
	if err := c.Decode(maxBody, &in); err != nil {
		return err
	}

	result, err := o.Logins.Set(ctx, c.Path[4], in, c.Audit)
	if err != nil {
		return err
	}

	results := []logins.Result{result}
	return c.Reply(http.StatusOK, rest.Marshal(Changes{Logins: results, Warnings: append(o.topicWarnings(results), o.warnings(in.Password != nil)...)}))
}

// topicWarnings says which of some logins may use no topic.
func (o Options) topicWarnings(results []logins.Result) []string {
	closed := o.namesWith(results, rights.LoginTopics.IsNothing)
	if len(closed) == 0 {
		return nil
	}

	allow := shellword.Gemello("mqtt", "allow", "--login", closed[0], "--publish", "FILTER", "--subscribe", "FILTER")
	return []string{fmt.Sprintf("%s may use no topic, so nothing can be published or received; add a sensor rule, or run: %s", listed(closed), allow)}
}

func (o Options) namesWith(results []logins.Result, has func(rights.LoginTopics) bool) (names []string) {
	for _, r := range results {
		if has(o.Topics(r.Name)) {
			names = append(names, r.Name)
		}
	}
	return names
}

// listed names the first few of some logins.
func listed(names []string) string {
	const shown = 5
	switch {
	case len(names) == 1:
		return "the login " + names[0]
	case len(names) > shown:
		return fmt.Sprintf("the logins %s and %d more", strings.Join(names[:shown], ", "), len(names)-shown)
	}
	return "the logins " + strings.Join(names, ", ")
}

// warnings says what in this node's configuration keeps the clients of a login out.
func (o Options) warnings(hasPassword bool) []string {
	switch c := o.Config; {
	case !c.MQTT.Broker:
		return []string{"shared logins have no effect until you set mqtt.broker: true in the configuration and restart the node"}
	case hasPassword && c.Listeners.MQTT != "" && !c.MQTT.PasswordsWithoutTLS:
		return []string{"the unencrypted MQTT port refuses passwords; connect with TLS, or set mqtt.passwords_without_tls: true on a trusted network"}
	}
	return nil
}

func (o Options) delete(ctx context.Context, c *rest.Call) error {
	if err := o.Logins.Delete(ctx, c.Path[4], c.Audit); err != nil {
		return err
	}
	return c.Empty(http.StatusNoContent)
}
