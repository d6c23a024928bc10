package hub

import (
	"cmp"
	"strings"

	"github.com/gemello/gemello/hub/updates"
)

// openUpdates returns the catalog of update images. The files must be open.
func (n *nodeServers) openUpdates() *updates.Catalog {
	return updates.New(updates.Options{
		Settings: n.node.SharedSettings(), Files: n.files, Signers: n.cfg.Updates.Signers,
		Logger: n.Env.Logger, Now: n.Env.Clock.Now,
	})
}

func (n *nodeServers) hasImages() bool { return updates.Count(n.node.SharedSettings()) > 0 }

// updatesURL returns the base of the download links in offers, without a trailing slash.
func (n *nodeServers) updatesURL() string {
	return cmp.Or(strings.TrimSuffix(n.cfg.Updates.URL, "/"), "https://"+n.filesHost(""))
}
