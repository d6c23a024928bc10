package rights

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/pubsub/router"
	"github.com/gemello/gemello/features/pubsub/rules"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/mqtt/bus"
	"github.com/gemello/gemello/internal/users"
)

// catchUpTimeout limits how long a sign-in with an unknown secret waits for the log.
const catchUpTimeout = 2 * time.Second

var _ router.Rights = (*Keeper)(nil)

// Admit implements router.Rights.
func (k *Keeper) Admit(ctx context.Context, h *bus.Hello, revoked func()) (router.Grant, error) {
	c := &connection{listener: h.Listener, remote: h.Remote, revoked: revoked}
	if h.Who.Kind == bus.Login {
		c.credential = h.Secret // register compares it
	}
	if h.Who.Kind != bus.User {
		return asGrant(k.open(ctx, h.Who, h.ClientID, c))
	}
	a, err := k.signIn(ctx, h.Who.Name, h.Secret)
	if err != nil {
		return nil, err
	}
	c.credential = a.ID
	return asGrant(k.register(ctx, clientOf(&a), c))
}

// Lookup implements router.Rights.
func (k *Keeper) Lookup(ctx context.Context, who bus.Principal, clientID string) (router.Grant, error) {
	return asGrant(k.open(ctx, who, clientID, nil))
}

func asGrant(g *grant, err error) (router.Grant, error) {
	if err != nil {
		return nil, err
	}
	return g, nil
}

// signIn returns the account that has a name and a secret. As on the admin port, the number of attempts
// needs no limit: a secret cannot be guessed, and an attempt costs one hash.
func (k *Keeper) signIn(ctx context.Context, name, secret string) (users.Account, error) {
	a, ok := k.o.Users().BySecret(secret)
	if !ok && users.LooksLikeSecret(secret) {
		// Another node may have just issued the secret. Without the log, this node's copy must do.
		ctx, cancel := context.WithTimeout(ctx, catchUpTimeout)
		defer cancel()
		_ = k.o.Settings.CatchUpShared(ctx)
		a, ok = k.o.Users().BySecret(secret)
	}
	switch {
	case !ok:
		return a, fmt.Errorf("%w: the password is not the current secret of any user; use the secret that gemello user create or gemello user rotate has printed", ingest.ErrUnauthorized)
	case a.Name != name:
		return a, fmt.Errorf("%w: the password is the secret of another user name; use the name exactly as gemello user list shows it", ingest.ErrUnauthorized)
	}
	return a, nil
}

// generationOf tells a user from an earlier user of the same name.
func generationOf(a *users.Account) string { return strconv.FormatInt(a.Created.UnixNano(), 10) }

func clientOf(a *users.Account) rules.Client {
	return rules.Client{User: a.User, Generation: generationOf(a)}
}

// open returns the grant of a device or a user. c is nil unless the client connects.
func (k *Keeper) open(ctx context.Context, who bus.Principal, clientID string, c *connection) (*grant, error) {
	client, err := k.find(ctx, who)
	if err != nil {
		return nil, err
	}
	client.ClientID = clientID
	return k.register(ctx, client, c)
}

// find reads a device or a user. The error wraps ingest.ErrUnauthorized if there is none of that name.
func (k *Keeper) find(ctx context.Context, who bus.Principal) (rules.Client, error) {
	switch who.Kind {
	case bus.Device:
		id, err := k.o.Devices.SealedIdentity(ctx, device.ParseRef(who.Name))
		if err != nil {
			return rules.Client{}, unreadable(who.Name, err)
		}
		// The copies let go of the stored identity.
		return rules.Client{Device: strings.Clone(who.Name), Generation: strings.Clone(id.GenerationID), Disabled: id.Status == device.Disabled}, nil
	case bus.User:
		a, ok := k.o.Users().Find(who.Name)
		if !ok {
			if err := k.o.Settings.CatchUpShared(ctx); err != nil {
				return rules.Client{}, fmt.Errorf("cannot read the user %.70q: %w", who.Name, err)
			}
			a, ok = k.o.Users().Find(who.Name)
		}
		if ok {
			return clientOf(&a), nil
		}
	case bus.Login:
		client, _, ok := k.findLogin(who.Name)
		if !ok {
			if err := k.o.Settings.CatchUpShared(ctx); err != nil {
				return rules.Client{}, fmt.Errorf("cannot read the login %.70q: %w", who.Name, err)
			}
			client, _, ok = k.findLogin(who.Name)
		}
		if ok {
			return client, nil
		}
	default: // a sink publishes without a grant
	}
	return rules.Client{}, fmt.Errorf("the %s %.70q does not exist%.0w", who.Kind, who.Name, ingest.ErrUnauthorized)
}

// findLogin returns a shared login as this node knows it, and its credential.
func (k *Keeper) findLogin(name string) (_ rules.Client, credential string, ok bool) {
	if k.o.Logins == nil {
		return rules.Client{}, "", false
	}
	return k.o.Logins.Find(name)
}

func unreadable(name string, err error) error {
	if errors.Is(err, device.ErrNotFound) || errors.Is(err, device.ErrModuleNotFound) {
		return fmt.Errorf("the device %.260q does not exist%.0w", name, ingest.ErrUnauthorized)
	}
	return fmt.Errorf("cannot read the device %.260q: %w", name, err)
}

// register returns a grant that follows changes from now on.
func (k *Keeper) register(ctx context.Context, client rules.Client, c *connection) (*grant, error) {
	k.refresh()
	g := &grant{keeper: k, connection: c, client: client}
	k.mu.Lock()
	g.link()
	g.client.Selected = k.selected[client.Device]
	k.updateLocked(g)
	gone, policy := g.client.Disabled && client.Device == "", k.policy
	k.mu.Unlock()

	var err error
	if gone {
		err = fmt.Errorf("%w: the user or login has just been deleted or changed", ingest.ErrUnauthorized)
	} else if len(policy.TagConditions()) > 0 && client.Device != "" && !strings.Contains(client.Device, "/") {
		// The live query may not have reported the tags of a new device yet.
		err = k.readTags(ctx, g)
	} else {
		err = k.watchGroup(ctx, g)
	}
	if err != nil {
		g.Release()
		return nil, err
	}
	return g, nil
}
