package pipelines

import (
	"bytes"
	"context"
	"maps"
	"slices"

	"github.com/gemello/gemello/device/manifest"
	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/sql/recordfile"
)

// CheckBudget implements agent.Budgeted. The reference data of all modules may take a third of the
// gateway's memory, because old and new data are both loaded while a deployment replaces the data.
func (d *Driver) CheckBudget(ctx context.Context, modules []manifest.Module) error {
	limit, used := d.o.TotalMemory/3, int64(0)
	for _, m := range modules {
		s, err := d.holdFiles(m)
		if err != nil {
			return manifest.InModule(m.Name, err)
		}
		for _, name := range slices.Sorted(maps.Keys(s.references)) {
			data, err := d.readReference(ctx, s.references[name])
			if used += data.Rows.Memory(); err == nil && used > limit {
				err = manifest.Unreadable("with %.128q, the reference data of the modules needs about %d MiB of memory, but may use only %d MiB, a third of limits.total_memory; remove rows or columns, or raise that limit on the gateway",
					data.File, used>>20+1, limit>>20)
			}
			if err != nil {
				return manifest.InModule(m.Name, err)
			}
		}
	}
	return nil
}

func (d *Driver) readReference(ctx context.Context, f file) (pipeline.Reference, error) {
	content, err := d.files.read(ctx, f)
	if err != nil {
		return pipeline.Reference{}, err
	}
	data, err := recordfile.Reference(bytes.NewReader(content), recordfile.Options{Name: f.Name, Types: f.Types})
	if err != nil {
		return data, manifest.Unreadable("the reference data %.128q: %v", f.Name, err)
	}
	return data, nil
}
