package change

import (
	"context"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/device/resource"
)

// checkRegistries refuses a definition with a registry that no admin has introduced.
func (ed *Editor) checkRegistries(ctx context.Context, d *pipelines.Definition) error {
	return d.ReplaceRegistries(func(url string) (string, error) {
		if resource.RequestOf(ctx).DryRun {
			// A dry run introduces no registry, so this registry may not be stored yet.
			return url, nil
		}
		return ed.Schemas.Stored(ctx, url)
	})
}
