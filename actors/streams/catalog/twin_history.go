package catalog

import (
	"bytes"
	"context"
	"encoding/json"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/partition/twins"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device/alarm"
	"github.com/gemello/gemello/device/resource"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/twinpath"
)

// When the twin history is written.
//
// Each node derives that from the settings: while a pipeline has twin columns, while a pipeline
// reads application properties and the built-in endpoint has enrichments, or while an alarm rule needs
// twins. That alone would start the history a moment after the first offset of a new pipeline or rule.
// So an apply works in this order:
//
//  1. It stores a request for the history, and waits until all devices cores have started it.
//  2. It stores the pipeline or rule, which starts at the end of the device log.
//  3. It removes the request. If the node dies before that, the request expires.

// TwinRequest is the key of the request. No pipeline has this name, and like the starts of
// pipelines, the request is not part of a backup.
const TwinRequest = settings.PipelineStart + "$twin"

const (
	twinRequestLasts   = time.Minute
	twinHistoryTimeout = 10 * time.Second // for all devices cores to start the history
)

// TwinUse says what the queries of a pipeline read that may need the twin history.
type TwinUse struct {
	Columns    bool // twin columns
	Properties bool // application properties, to which enrichments can add values of twins
}

// TwinUseOf returns how the queries of a pipeline depend on twins.
func TwinUseOf(queries []*sql.Query) (use TwinUse) {
	for _, leaf := range sql.Leaves(queries) {
		use.Columns = use.Columns || leaf.ReadsTwin()
		use.Properties = use.Properties || leaf.ReadsEnrichments()
	}
	return use
}

// NeedsTwins reports whether one of the pipelines needs the twin history.
func (cat *Catalog) NeedsTwins(defs []pipelines.Definition) bool {
	enriches := cat.Enriches()
	return slices.ContainsFunc(defs, func(d pipelines.Definition) bool {
		use := TwinUseOf(cat.Plan(&d))
		return use.Columns || (use.Properties && enriches)
	})
}

// PipelinesNeedTwins reports whether one of the stored pipelines needs the twin history.
func (cat *Catalog) PipelinesNeedTwins() bool {
	defs, _, _ := cat.Settings.Pipelines() // streams.Runner.Reconcile reports the error
	return cat.NeedsTwins(defs)
}

// TwinPaths returns the paths of the $twin columns of all stored pipelines.
func (cat *Catalog) TwinPaths() (paths [][]string) {
	defs, _, _ := cat.Settings.Pipelines() // streams.Runner.Reconcile reports the error
	for i := range defs {
		for _, leaf := range sql.Leaves(cat.Plan(&defs[i])) {
			paths = append(paths, slices.DeleteFunc(sql.NewScanner(leaf).TwinPaths(), twinpath.IsDated)...)
		}
	}
	return paths
}

// Enriches reports whether queries see message enrichments.
func (cat *Catalog) Enriches() bool {
	return len(cat.Enrichments()) > 0
}

// StartTwinHistory starts the history if pipelines that are about to be stored need it. The caller
// calls done after storing them. A partition that does not confirm in time is not waited for: its
// first messages then see the twins of a slightly later time.
func (cat *Catalog) StartTwinHistory(ctx context.Context, defs []pipelines.Definition) (done func(), err error) {
	stored, err := cat.Settings.PipelineRuns()
	if err != nil {
		return func() {}, err
	}

	// If a stored pipeline needs the history, it is being written already. A dry run must store no request.
	firstToNeedIt := cat.NeedsTwins(defs) && !cat.NeedsTwins(stored.Definitions)
	if !firstToNeedIt || resource.RequestOf(ctx).DryRun {
		return func() {}, nil
	}
	return cat.requestTwinHistory(ctx)
}

// AlarmsNeedTwins reports whether one of the stored alarm rules needs the twin history.
func (cat *Catalog) AlarmsNeedTwins() bool { return rulesNeedTwins(cat.alarmRules.Get()) }

func rulesNeedTwins(rules []alarm.Rule) bool {
	return slices.ContainsFunc(rules, func(r alarm.Rule) bool { return twins.NeededBy(&r) })
}

// StartTwinsFor starts the twin history if alarm rules that are about to be stored need it. The caller
// reads the rules' first offsets after this call, and calls done after storing the rules.
func (cat *Catalog) StartTwinsFor(ctx context.Context, rules ...alarm.Rule) (done func(), err error) {
	if !rulesNeedTwins(rules) || cat.AlarmsNeedTwins() {
		return func() {}, nil
	}
	return cat.requestTwinHistory(ctx)
}

// requestTwinHistory stores the request, and waits for the history. done removes the request.
func (cat *Catalog) requestTwinHistory(ctx context.Context) (done func(), err error) {
	request, err := json.Marshal(cat.Group.Now().Add(twinRequestLasts))
	if err != nil {
		return nil, err
	}
	if err := cat.Settings.Note(ctx, TwinRequest, func([]byte) ([]byte, error) { return request, nil }); err != nil {
		return nil, err
	}

	cat.AwaitTwinHistory(ctx)
	return func() { cat.removeTwinRequest(ctx, request) }, nil
}

// removeTwinRequest removes the given request. A failure does no harm, because the request expires.
func (cat *Catalog) removeTwinRequest(ctx context.Context, request []byte) {
	_ = cat.Settings.Transact(ctx, func(values map[string][]byte) ([]settings.Entry, error) {
		if !bytes.Equal(values[TwinRequest], request) {
			return nil, nil // another apply has renewed it
		}
		return []settings.Entry{{Key: TwinRequest}}, nil
	})
}

// AwaitTwinHistory waits until all partitions write the twin history. If they do not confirm that in
// time, it logs a warning and returns.
func (cat *Catalog) AwaitTwinHistory(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, twinHistoryTimeout)
	defer cancel()

	if err := cat.Twins.AwaitRunning(ctx); err != nil {
		cat.Group.Logger.Warn("not all partitions have confirmed that they write the twin history (the record of twin changes that pipelines read); a pipeline may join its first messages with newer twins", "err", err)
	}
}

// TwinHistoryFrom returns from where a pipeline can read the device log and find the twin of every
// message: the first such offset of each partition, and the latest of their times. If the history is
// not being written, that is the present. The offsets are nil if the pipeline has no twin columns.
func (cat *Catalog) TwinHistoryFrom(ctx context.Context, d *pipelines.Definition) (offsets []int64, since time.Time, err error) {
	t, err := cat.Compile(d)
	if err != nil || !TwinUseOf(t.Plan).Columns {
		return nil, since, err
	}

	if offsets, err = cat.DeviceLogEnds(ctx); err != nil {
		return nil, since, err
	}

	for p := range offsets {
		offset, at, ok, err := cat.Twins.CompleteFrom(ctx, int32(p))
		switch {
		case err != nil:
			return nil, since, err
		case ok:
			offsets[p] = offset
		default:
			// The partition has no history, so only future messages will have twins.
			at = cat.Group.Now()
		}

		if at.After(since) {
			since = at
		}
	}
	return offsets, since, nil
}
