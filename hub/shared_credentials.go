package hub

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"time"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/hub/admission"
	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/internal/pki"
	"github.com/gemello/gemello/internal/wholefile"
	"github.com/gemello/gemello/persistence/eventlog"
)

// sharedCredentials gives a node the credentials that all nodes of its hub have in common.
//
// Clients reach any node and must not notice which. So the CA of the server certificate and
// the admin token are among the hub's settings, sealed under the hub key, and the files in
// the data directory are copies of them. Before a node opens a port it
//
//  1. reads the settings, and ends if the hub or the hub key is another one;
//  2. writes what they hold into its directory;
//  3. opens the directory, by which it makes what is missing there;
//  4. puts into the settings what they lack. If another node has changed it since 1, that
//     one's holds and all begins again.
//
// So of nodes that start at once on an empty log one is first, and the others end up with its
// credentials. A node with a new host name has made a new CA in 3, which replaces the hub's in
// 4. So has one whose admin.token was deleted a new token.
type sharedCredentials struct {
	cfg      *config.Config
	env      *Env
	log      *eventlog.Log
	sealer   *credential.Sealer
	settings *settings.Settings

	renewToken bool              // the directory of a node that ran before has none
	outdatedCA bool              // 2 could not store the CA certificate, so 4 must not share the previous one
	known      map[string][]byte // what 2 found in the settings
}

// shareAttempts bounds how often others may be faster.
const shareAttempts = 10

// openSharedCredentials is openCredentials of a node with cluster.listen.
func (e *Env) openSharedCredentials(ctx context.Context, cfg *config.Config) error {
	sealer, err := credential.NewSealer(e.HubKey, rand.Reader)
	if err != nil {
		return config.Usagef("secrets: %w", err)
	}
	options, err := remoteLog(cfg, e)
	if err != nil {
		return err
	}
	log, err := eventlog.Open(ctx, options)
	if err != nil {
		return config.Usagef("log: %w", err)
	}
	defer log.Close()
	// Run checks again, and logs the warnings.
	if err := checkTopics(ctx, log, cfg, slog.New(slog.DiscardHandler)); err != nil {
		return err
	}
	if err := log.EnsureTopics(ctx, hubTopics(cfg)...); err != nil {
		return err
	}
	c := &sharedCredentials{cfg: cfg, env: e, log: log, sealer: sealer}
	if c.settings, err = settings.Open(ctx, log, eventlog.NamesOf(cfg.Hub).Settings); err != nil {
		return err
	}
	if err := actors.CheckHub(actors.Options{Hub: cfg.Hub, Data: e.Data.Path}, c.settings, true); err != nil {
		return startError(err)
	}
	if err := noteReplacedKey(sealer, c.settings); err != nil {
		return err
	}
	if err := admission.CheckHubKey(sealer, c.settings.Get(settings.Policies)); err != nil {
		return c.unsealed(err)
	}
	_, ran := os.Stat(e.Data.Join(datadir.HubIDFile))
	_, token := os.Stat(e.Data.Join(datadir.TokenFile))
	c.renewToken = ran == nil && errors.Is(token, fs.ErrNotExist)
	for range shareAttempts {
		if err := c.take(); err != nil {
			return err
		}
		if err := e.openCredentials(cfg); err != nil {
			return err
		}
		if first, err := c.give(ctx); err != nil || first {
			return err
		}
	}
	return errors.New("cannot update the hub's CA because other nodes keep changing it; give all nodes the same hostnames setting")
}

// take writes what the settings hold into the data directory.
func (c *sharedCredentials) take() error {
	c.known = map[string][]byte{}
	for _, key := range []string{settings.Clustered, settings.ServerCA, settings.AdminToken} {
		c.known[key] = c.settings.Get(key)
	}
	if sealed := c.known[settings.ServerCA]; sealed != nil && c.cfg.TLS.Cert == "" {
		all, err := c.sealer.Open(sealed, settings.ServerCA)
		if err != nil {
			return c.unsealed(err)
		}
		err = pki.Import(c.env.Data.Join(datadir.PkiDir), all, c.cfg.Hostnames)
		if errors.Is(err, pki.ErrNames) {
			return config.Usagef("hostnames: %w; start this node with the same hostnames as the other nodes, or first add the new names to an existing node and restart that node", err)
		}
		c.outdatedCA = errors.Is(err, pki.ErrOutdated)
		if c.outdatedCA {
			c.env.Logger.Warn("this node keeps its previous CA certificate; make the CA directory writable and restart the node", "err", err)
		} else if err != nil {
			return config.Usagef("tls: %w", err)
		}
	}
	if sealed := c.known[settings.AdminToken]; sealed != nil && !c.renewToken {
		token, err := c.sealer.Open(sealed, settings.AdminToken)
		if err != nil {
			return c.unsealed(err)
		}
		return wholefile.Write(c.env.Data.Join(datadir.TokenFile), append(token, '\n'), 0o600)
	}
	return nil
}

// give puts what the directory holds into the settings where they hold something else, unless
// another node was faster.
func (c *sharedCredentials) give(ctx context.Context) (first bool, err error) {
	own := map[string][]byte{settings.AdminToken: []byte(c.env.AdminToken)}
	if c.cfg.TLS.Cert == "" && !c.outdatedCA {
		if own[settings.ServerCA], err = pki.Export(c.env.Data.Join(datadir.PkiDir)); err != nil {
			return false, err
		}
	}
	var changes []settings.Entry
	if c.known[settings.Clustered] == nil {
		changes = append(changes, settings.Entry{Key: settings.Clustered, Value: []byte("{}")})
	}
	for key, secret := range own {
		if sealed := c.known[key]; sealed != nil {
			if there, err := c.sealer.Open(sealed, key); err == nil && bytes.Equal(there, secret) {
				continue
			}
		}
		sealed, err := c.sealer.Seal(secret, key)
		if err != nil {
			return false, err
		}
		changes = append(changes, settings.Entry{Key: key, Value: sealed})
	}
	if len(changes) == 0 {
		return true, nil
	}
	if err := c.syncClock(ctx); err != nil {
		return false, err
	}
	err = c.settings.Transact(ctx, func(values map[string][]byte) ([]settings.Entry, error) {
		for key, known := range c.known {
			if first = bytes.Equal(values[key], known); !first {
				return nil, nil
			}
		}
		return changes, nil
	})
	return first, err
}

// syncClock comes before a node writes anything: a log refuses what is stamped by a wrong clock.
func (c *sharedCredentials) syncClock(ctx context.Context) error {
	a, err := c.log.NewAppender(eventlog.AppenderOptions{})
	if err != nil {
		return err
	}
	defer a.Close()
	return registry.SyncClock(ctx, c.log, a, eventlog.NamesOf(c.cfg.Hub).DeviceLog, c.env.Node)
}

// unsealed is the error of a node that can't open the hub's secrets.
func (c *sharedCredentials) unsealed(err error) error {
	if errors.Is(err, credential.ErrOtherHubKey) {
		return config.Usagef("the event log contains hub %q, which uses a different hub key; start this node with --secrets.key_file set to a copy of hub.key from the first node's data directory", c.cfg.Hub)
	}
	return config.Usagef("secrets: %w", err)
}

func hubTopics(cfg *config.Config) []eventlog.TopicSpec {
	return eventlog.HubTopics(cfg.Hub, int32(cfg.Log.Partitions), TopicOptions(cfg))
}

// TopicOptions are those of the topics that nodes with this configuration make.
func TopicOptions(cfg *config.Config) eventlog.HubTopicOptions {
	return eventlog.HubTopicOptions{Retention: time.Duration(cfg.Log.Retention)}
}
