package repair

import (
	"context"
	"fmt"

	"github.com/gemello/gemello/actors/references"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/past/recompute"
	"github.com/gemello/gemello/sql/pipeline"
)

// joiner gives repairs the present version of each file of reference data.
type joiner struct {
	settings *settings.Settings
	tables   *references.Store
}

// compute is [recompute.Pipeline.Run] with the reference data that the pipeline joins.
func (j joiner) compute(
	p *recompute.Pipeline, ctx context.Context, piece recompute.Piece, o recompute.Options, emit func(recompute.Change) error,
) (_ recompute.Outcome, err error) {
	if names := p.References(); len(names) > 0 {
		o.References, err = j.load(ctx, p.Name(), names, o.Stamp)
		if err != nil {
			return recompute.Outcome{}, err
		}
	}
	return p.Run(ctx, piece, o, emit)
}

// load returns the newest tables of a pipeline by name. stamp is the pipeline's stamp when the piece was chosen.
func (j joiner) load(ctx context.Context, name string, joined []string, stamp uint64) (map[string]*sql.Table, error) {
	if err := j.settings.CatchUpShared(ctx); err != nil { // another node may just have stored a version
		return nil, fmt.Errorf("cannot look up the newest reference data: %w%.0w", err, device.ErrUnavailable)
	}

	tables := map[string]*sql.Table{}
	for _, reference := range joined {
		version := j.tables.Newest(pipeline.ReferenceKey(name, reference))
		if version == nil {
			continue // the repair reports a missing table
		}

		table, err := j.tables.Table(version)
		if err != nil {
			return nil, fmt.Errorf("cannot load the reference data %s: %w", reference, err)
		}
		tables[reference] = table
	}

	// A version that is newer than the piece has made windows outdated, which the piece does not know to leave alone.
	if stamps := settings.ParseStamps(j.settings.Get(settings.PipelineStamps + name)); stamps.Newest > stamp {
		return nil, fmt.Errorf("the pipeline or its reference data has just changed, so the repair starts again%.0w", device.ErrUnavailable)
	}
	return tables, nil
}
