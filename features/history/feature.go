package history

import (
	"context"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/gemello/gemello/actors/lead"
	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/history/corrections"
	"github.com/gemello/gemello/features/history/deletions"
	"github.com/gemello/gemello/features/history/editapi"
	"github.com/gemello/gemello/features/history/manifest"
	"github.com/gemello/gemello/features/history/reader"
	"github.com/gemello/gemello/features/history/recorder"
	"github.com/gemello/gemello/features/history/statusapi"
	"github.com/gemello/gemello/features/history/topics"
	"github.com/gemello/gemello/features/history/witness"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/hub/setback"
	"github.com/gemello/gemello/internal/commitgate"
	"github.com/gemello/gemello/internal/share"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/doubts"
)

// scratchDir is the directory in the data directory for files that are useless after a restart.
const scratchDir = "history-scratch"

// bucketTimeout is how long a query that the log can answer waits for a bucket.
const bucketTimeout = 2 * time.Second

// Needs is what the feature uses of other features. All fields are required.
type Needs struct {
	// Types returns the service that applies device types to stored messages, or nil.
	Types func() pastsql.Types
	// TypeOf returns the type of a device or module, or nil.
	TypeOf func(ctx context.Context, deviceID string, twin *device.Twin) (editapi.SenderType, error)
	// Fields returns the fields of all device types.
	Fields func() []history.Field
	// Doubts returns the doubtful windows of a topic.
	Doubts func(ctx context.Context, topic string) (doubts.Table, error)
	// Repair requests the repair of a pipeline's doubtful windows.
	Repair func(ctx context.Context, pipeline string, by device.Audit) error
	// SoFar computes the rows of open windows.
	SoFar pastsql.SoFar
	// Commits lets a backup hold back the manifests.
	Commits *commitgate.Gate
	Backups Backups
}

// Feature returns the feature that keeps and reads the history. If adapt is not nil, it changes the
// options of the recorder, for a fault test.
func Feature(exports *Exports, needs Needs, adapt func(*recorder.Options)) hub.Feature {
	return hub.Feature{
		Name: "history",
		Open: func(p *hub.Parts) (*hub.Hooks, error) { return open(p, exports, needs, adapt) },
	}
}

func open(p *hub.Parts, exports *Exports, needs Needs, adapt func(*recorder.Options)) (*hub.Hooks, error) {
	scratch := p.Data.Join(scratchDir)
	if err := os.RemoveAll(scratch); err != nil {
		return nil, fmt.Errorf("cannot remove the temporary files of the history: %w", err)
	}
	reason := whyOff(p)
	registry := topics.NewRegistry(p.Actors.SharedSettings(), p.Log, p.Config.Hub, reason)
	rewriting := &rewriter{p: p, deletions: deletions.NewStore(p.Actors.SharedSettings()), corrections: corrections.NewStore(p.Actors.SharedSettings())}
	hooks := &hub.Hooks{Histories: registry, Rewriter: rewriting}
	var state statusapi.History = off(reason)
	var restorer statusapi.Restorer = off(reason)
	reading := reader.Options{
		Log: p.Log, Hub: p.Config.Hub, CacheBytes: memoryShare(p), Facts: witness.Store{Settings: p.Actors.SharedSettings()}.Load,
		Setback: func() windows.Span { return setback.Lost(p.Actors.SharedSettings()) }, Overlay: rewriting.correct,
		Corrections: rewriting.corrections.Known,
	}
	edit := editor{p: p, whyOff: reason, typeOf: needs.TypeOf}
	location := ""
	if reason == "" {
		k, err := openKeeper(p, needs, registry, rewriting.deletions, rewriting, scratch, adapt)
		if err != nil {
			return nil, err
		}
		restorer, k.readerOf = k, readerWith(reading, rewriting.deletions)
		state, reading.Store, reading.HasHistory, reading.OnDamage = k, k.store, k.hasHistory, k.noteDamage
		reading.HasMirror, reading.OnMirrorDamage = k.mirrors.Has, k.discardMirror
		hooks.Run = k.run
		hooks.Close = k.close
		reading.Vanished, edit.keeper, rewriting.Recorder = k.recorder.Vanished, k, k.recorder
		if p.Config.History.InBucket() {
			reading.QuickTimeout = bucketTimeout
		}
		location = k.location.Locate("")
		warnOfUnusedFolder(p, k.location)
	} else {
		hooks.Run = func(ctx context.Context) { watchInputs(ctx, p) }
		warnOfUnusedFolder(p, nil)
		job := lead.Job{Name: "rereads", Run: rewriting.lead, OnPartitionZero: true}
		if p.IsGateway() { // it has no rereads, but must finish an erasure
			job.Run = func(ctx context.Context) { rewriting.amendments.Lead(ctx) }
		}
		p.Lead(job)
	}
	queries, err := openQueries(p, needs, reader.Hiding{Reader: reader.New(reading), Deleted: rewriting.deletions.Load}, registry, location, filepath.Join(scratch, "queries"))
	if err != nil {
		return nil, err // the keeper has not done any I/O yet
	}
	hooks.Past, exports.keeper = queries, edit.keeper
	exports.reader, exports.corrections = queries.Reader, rewriting.corrections
	rewriting.Reader, rewriting.Pace = queries.Reader, queries.Budget.Pace
	rewriting.Facts, rewriting.Announce = witness.Store{Settings: p.Actors.SharedSettings()}, rewriting.announce
	rewriting.amendments = newAmendments(p, needs, queries, rewriting, edit.keeper)
	if edit.keeper != nil {
		edit.keeper.fileCorrections = rewriting.amendments.FileNow
	}
	edit.changes, exports.unmarked = rewriting.amendments, rewriting.unmarked

	hooks.Health = rewriting.amendments.Health
	if k := edit.keeper; k != nil {
		hooks.Health = func() []api.Component { return append(k.components(), rewriting.amendments.Health()...) }
	}

	hooks.Calls = append(calls(p.Node, edit.keeper), queries.Running.Calls()...)
	hooks.AdminRoutes = func(a *api.Admin) []rest.Route {
		edits := editapi.Routes(editapi.Options{Editor: edit, Types: needs.Types(), Now: queries.Options.Now, Endless: a.Endless})
		return slices.Concat(queries.Routes(a), statusapi.Routes(state, a.Endless), statusapi.RestoreRoutes(restorer, a.Endless), edits, rewriting.amendments.Routes(a.Endless))
	}
	return hooks, nil
}

// readerWith returns [keeper.readerOf].
func readerWith(o reader.Options, deleted *deletions.Store) func(*manifest.Store) history.Reader {
	return func(files *manifest.Store) history.Reader {
		o.Store = files
		return reader.Hiding{Reader: reader.New(o), Deleted: deleted.Load}
	}
}

// memoryShare returns how many bytes the rows that wait for a file, and the cached footers, may each take.
func memoryShare(p *hub.Parts) int64 { return min(max(p.Memory.Shares.Total/64, 2<<20), 16<<20) }

// openKeeper returns the keeper of a node that has a history.
func openKeeper(p *hub.Parts, needs Needs, registry *topics.Registry, deleted *deletions.Store, rewriting *rewriter, scratch string, adapt func(*recorder.Options)) (*keeper, error) {
	hubID, err := p.Actors.HubID()
	if err != nil {
		return nil, err
	}
	location, err := openLocation(p, scratch)
	if err != nil {
		return nil, err
	}
	k := &keeper{
		p: p, location: location, topics: registry, deleted: deleted, changes: rewriting.corrections, sharing: watchSharing(p, location), metrics: newMetrics(p.Registerer),
		mirrors: topics.NewMirrors(p.Actors.SharedSettings()), store: manifest.NewStore(location, hubID), lastRecorded: p.Clock.Now(), settled: make(chan struct{}),
		reading: share.New(share.Options{Size: 2, Reserved: 1, PerHolder: 1, Waiting: math.MaxInt}),
		saved:   needs.Backups, rewriting: rewriting, doubtsOf: needs.Doubts, repair: needs.Repair,
	}
	k.shared.Store(k.sharing == nil)
	k.role = p.Lead(lead.Job{Name: "history", Run: func(ctx context.Context) { k.lead(ctx, rewriting) }})
	o := recorder.Options{
		Log: p.Log, Hub: p.Config.Hub, Store: k.store, Sources: k.sourcesWithMirrors, Deleted: deleted.Known, MaxBytes: int64(p.Config.History.MaxBytes),
		Announce: k.announceImport, IsWanted: k.isWanted, Overlay: rewriting.correctCopy, Facts: witness.Store{Settings: p.Actors.SharedSettings()}.Load,
		Commits: needs.Commits, Shared: p.OtherNodes != nil, BufferBytes: memoryShare(p), Logger: p.Logger, Registerer: p.Registerer,
		Declared: func(source string) []history.Field {
			if source == history.Devices {
				return needs.Fields()
			}
			return resultFields(p, source)
		},
	}
	if adapt != nil {
		adapt(&o)
	}
	k.recorder = recorder.New(o)
	return k, nil
}
