package dashboardapi

import (
	"context"
	"net/http"

	"github.com/gemello/gemello/api/export"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/features/dashboards/catalog"
	"github.com/gemello/gemello/internal/users"
)

func pictureOf(c *rest.Call) string { return c.Path[5] }

// getPicture answers with JSON, so that no browser ever opens an uploaded file as a document.
func (h *handler) getPicture(ctx context.Context, c *rest.Call) error {
	e, d, err := h.visibleOf(ctx, c)
	if err != nil {
		return err
	}
	if !c.User.May(users.ReadHub) && !catalog.Shows(d, pictureOf(c)) {
		return catalog.NoPicture(e.Name, pictureOf(c))
	}
	picture, err := h.Catalog.Picture(e.Name, pictureOf(c))
	if err != nil {
		return err
	}
	rest.SetETag(c.W.Header(), picture.File(e.Name, pictureOf(c)).Sum)
	return c.Reply(http.StatusOK, rest.Marshal(picture))
}

func (h *handler) putPicture(ctx context.Context, c *rest.Call) error {
	var picture catalog.Picture
	if err := c.Decode(2*catalog.MaxPictureBytes, &picture); err != nil {
		return err
	}
	if err := h.Catalog.PutPicture(ctx, nameOf(c), pictureOf(c), picture, c.Audit); err != nil {
		return err
	}
	export.SetWarnings(c.W.Header(), audienceWarning, h.warningsFor(c))
	return c.Empty(http.StatusNoContent)
}
