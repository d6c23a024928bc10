package rest

import (
	"fmt"
	"net/netip"
	"net/url"

	"github.com/gemello/gemello/persistence/files/sas"
)

// Allowed checks the URI of a container with its signature as a request of a client would be,
// and returns the container's name. Letters are those of the permissions, any of which will do.
func (h *Handler) Allowed(u *url.URL, letters string) (container string, err error) {
	key, err := h.currentKey()
	if err != nil {
		return "", err
	}
	t := targetOf(u, key.Account)
	if t.container == "" || len(t.blobs) > 0 {
		return "", fmt.Errorf("%w: the URL path %s does not name a container", sas.ErrRefused, u.Path)
	}
	g, err := key.Verify(u.Query(), t.container, nil, netip.Addr{}, h.now())
	if err != nil {
		return "", err
	}
	if !g.May(letters, "o") {
		return "", fmt.Errorf("%w: the SAS token has the permissions %q, but one of %q is required", sas.ErrRefused, g.Permissions, letters)
	}
	return t.container, nil
}
