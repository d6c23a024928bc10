package updates

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device/campaign"
	"github.com/gemello/gemello/features/updates/campaignapi"
	"github.com/gemello/gemello/features/updates/updateapi"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/ingest/hawkbit"
)

// Feature returns the feature for firmware updates. On an edge gateway, gateway answers the hawkBit
// requests of the children. A hub passes nil.
func Feature(gateway hawkbit.Gateway) hub.Feature {
	return hub.Feature{Name: "updates", Open: func(p *hub.Parts) (*hub.Hooks, error) {
		images := New(Options{
			Settings: p.Actors.SharedSettings(), Files: p.Files, Signers: p.Config.Updates.Signers,
			Using: p.Actors.Campaigns.Using, Logger: p.Logger, Now: p.Clock.Now,
		})
		p.Actors.Campaigns.SetImageCheck(func(ctx context.Context, image campaign.Image) bool {
			return errors.Is(images.Check(ctx, image), ErrMissing)
		})
		campaigns := campaignsAdapter{p.Actors.Campaigns, images, BaseURL(p)}
		return &hub.Hooks{
			AdminRoutes: func(a *api.Admin) []rest.Route {
				return slices.Concat(updateapi.Routes(images, a.Endless), campaignapi.Routes(campaigns, p.Actors, a.Now, a.View))
			},
			HTTPS:     &hub.Mount{Handles: hawkbit.Handles, Handler: newHawkbit(p, images, gateway)},
			HasImages: func() bool { return Count(p.Actors.SharedSettings()) > 0 },
		}, nil
	}}
}

// BaseURL returns the base of a node's download links, without a trailing slash.
func BaseURL(p *hub.Parts) string {
	return cmp.Or(strings.TrimSuffix(p.Config.Updates.URL, "/"), "https://"+p.HTTPSHost)
}
