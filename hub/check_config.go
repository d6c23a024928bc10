package hub

import (
	"cmp"
	"strings"

	"github.com/gemello/gemello/actors/streams/catalog"
	"github.com/gemello/gemello/hub/bridges"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/hub/routeadmin"
	"github.com/gemello/gemello/internal/pki"
	"github.com/gemello/gemello/persistence/files"
)

// CheckConfig returns the error with which a node would refuse a validated configuration at its start. It opens
// no port and writes nothing. With stored, it assumes that the hub has whatever the configuration needs of it.
func CheckConfig(c *config.Config, stored bool) error {
	_, _, usersErr := logUsersOf(c)
	_, tlsErr := kafkaTLS(&c.Log.TLS)
	change, err := ConfiguredRouting(c)
	if err := cmp.Or(usersErr, tlsErr, err, checkKeys(c), checkPorts(c), bridges.Check(c)); err != nil {
		return err
	}
	for _, d := range c.Pipelines {
		if err := cmp.Or(d.ReplaceRegistries(printableRegistry), catalog.CheckConfigured(c.Hub, d, stored)); err != nil {
			return refusedPipeline(err)
		}
	}
	if err := routeadmin.CheckConfigured(change, routingLimits(&c.Routing), c.Hub, stored); err != nil {
		return config.Usagef("routes: %w", err)
	}
	return nil
}

// checkKeys loads the keys that the configuration names. Without such a key, each call would create one.
func checkKeys(c *config.Config) (err error) {
	if c.TLS.Cert != "" {
		if _, err := pki.Open(pki.Options{Names: c.Hostnames, Cert: c.TLS.Cert, Key: c.TLS.Key, CA: c.TLS.CA}); err != nil {
			return config.Usagef("tls: %w", err)
		}
	}
	if f := &c.Files; f.Account != "" {
		if _, err := files.Open(files.Options{Container: f.Container, Account: f.Account, AccountKey: f.AccountKey}); err != nil {
			return config.Usagef("files.account: %w", err)
		}
	}
	if c.Secrets.KeyFile != "" {
		_, err = new(datadir.Dir).HubKey(c)
	}
	return err
}

func checkPorts(c *config.Config) error {
	users := map[string]string{}
	for _, e := range c.Listeners.Entries() {
		if other := users[e.Addr]; other != "" && c.Origin[e.Key] != "" && e.Addr != "" && !strings.HasSuffix(e.Addr, ":0") {
			return c.Bad(e.Key, e.Addr, "another port than that of "+other, "")
		}
		users[e.Addr] = e.Key
	}
	return nil
}
