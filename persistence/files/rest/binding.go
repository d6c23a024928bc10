package rest

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"strings"
	"time"

	"github.com/gemello/gemello/persistence/files/sas"
	"github.com/gemello/gemello/persistence/files/store"
)

// CheckBinding decides whether a signature with a [sas.Grant.Binding] is still valid for a client
// at an address. Folder is the blob's name up to its first slash. It returns the time from which on
// the folder's content is visible to the client (see [store.Store.Since]). An error that wraps
// sas.ErrRefused is answered with 403, any other with 503, which clients try again.
type CheckBinding func(ctx context.Context, folder, binding string, from netip.Addr) (since time.Time, err error)

// bindingTimeout bounds a CheckBinding, which may have to ask another node.
const bindingTimeout = 5 * time.Second

// checkBound checks the binding of the request's signature, if it has one.
func (x *exchange) checkBound() (since time.Time, err error) { return x.checkGrant(x.grant) }

// checkGrant checks the binding of a signature, if it has one. The grant may be nil.
func (x *exchange) checkGrant(g *sas.Grant) (since time.Time, err error) {
	if g == nil || g.Binding == "" {
		return since, nil
	}
	if x.checkBinding == nil {
		return since, fmt.Errorf("%w: this endpoint does not accept the signed URLs that devices receive for file uploads", sas.ErrRefused)
	}
	// Not the request's context: store.Commit may finish after its client has gone.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(x.r.Context()), bindingTimeout)
	defer cancel()
	folder, _, _ := strings.Cut(cmp.Or(g.Blob, x.ref.Blob), "/")
	since, err = x.checkBinding(ctx, folder, g.Binding, x.from)
	if err != nil && classify(err).status >= 500 {
		x.log.Debug("cannot look up the device that an upload URL belongs to", "request", x.id, "err", err)
		return since, &failure{503, "ServerBusy", "the hub cannot look up the device for this upload URL at the moment; try again"}
	}
	return since, err
}

// checkReplace is the last check before new content becomes a blob. The client decides how long
// its body takes, so its device may have been disabled since the request was admitted.
func (x *exchange) checkReplace(is *store.Properties) error {
	if _, err := x.checkBound(); err != nil {
		return err
	}
	return x.checkWrite(is)
}
