package amend

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/latest"
	"github.com/gemello/gemello/features/history/corrections"
	"github.com/gemello/gemello/features/history/deletions"
	"github.com/gemello/gemello/features/history/reader"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows"
)

// Fleet is the part of the registry that a service uses.
type Fleet interface {
	Twin(context.Context, device.Ref) (device.Document, error)
	PatchTwin(context.Context, device.TwinChange) (device.Document, error)
	Remains(context.Context, device.Ref) ([]byte, error)
	ExpireRemains(ctx context.Context, before time.Time) error
	Latest(context.Context, device.Ref) (latest.Report, error)
	CorrectLatest(context.Context, device.Ref, *latest.Correction) error
	Forget(ctx context.Context, deviceID string, keepAfter int64, by device.Audit) (at time.Time, exists bool, _ error)
}

// Options configure a [Service]. All fields but Recorder, File and Registerer are required.
type Options struct {
	Store    *corrections.Store
	Deleted  *deletions.Store
	Reader   history.Reader // hides deleted rows, and applies the corrections
	Fleet    Fleet
	Types    func() pastsql.Types // may return nil
	Recorder Recorder             // nil without a history
	// IsAlone says that the hub has no other node.
	IsAlone bool

	// Trouble returns why the node cannot write to its disk, or nil if it can.
	Trouble func() error
	// Mark starts the repairs for a change, and Advice names the pipelines that will not follow it.
	Mark   func(context.Context, corrections.Change, TimesIn) error
	Advice func(corrections.Change) []string
	// File gives the rows of some devices in the history's files their corrected readings. It is nil without a history.
	File func(ctx context.Context, devices []string, arrived windows.Span) error
	// Keeps returns how long the hub keeps readings.
	Keeps func(context.Context) (time.Duration, error)
	// Imported returns the times of all readings that were ever imported.
	Imported func() windows.Span

	// Stamp returns the arrival time that the log would give a message now. Now is never behind it.
	Stamp      func() time.Time
	Now        func() time.Time
	Logger     *slog.Logger
	Registerer prometheus.Registerer
}

// Service changes the past. It is safe for concurrent use.
//
// Each change of the past has one life cycle:
//
//  1. Any node stores a [corrections.Change], before or together with the first effect. From then on, every node
//     treats the affected rows as pending.
//  2. The same node takes the change's steps, which include the marks for repairs, and ends the change.
//  3. The leader of the history takes the steps that a node has left behind. Each step can be repeated.
//
// A correction is stored together with its change, and queries follow at once. Its steps mark the windows and correct
// the latest values, and it ends only when the leader has replaced the files. A backdated tag is stored by its device's
// partition, and then marks the windows. See erase.go and imports.go for the other changes.
type Service struct {
	Options
	made    *prometheus.CounterVec
	working working
}

// New returns a service. It does no I/O.
func New(o Options) *Service {
	metrics := promauto.With(o.Registerer)
	s := &Service{Options: o, made: metrics.NewCounterVec(prometheus.CounterOpts{
		Name: "gemello_history_corrections_total", Help: "Corrections of the past that this node has made, by action.",
	}, []string{"action"})}

	for _, action := range []string{actionVoid, actionCorrect, actionUndo, actionBackdate} {
		s.made.WithLabelValues(action)
	}

	metrics.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "gemello_history_corrections_pending", Help: "Corrections, deletions and imports that repairs, latest values or the history's files have yet to follow.",
	}, func() float64 {
		set, _ := o.Store.Known() // queries report the error
		return float64(len(set.Changes()))
	})
	return s
}

// The actions in the metrics, in the audit trail and in the list of corrections.
const actionVoid, actionCorrect, actionUndo, actionBackdate = "void", "correct", "undo", "backdate"

// begin stores a change whose steps need the log. It refuses one that would only wait for free space.
func (s *Service) begin(ctx context.Context, c corrections.Change) error {
	if err := s.Trouble(); err != nil {
		return fmt.Errorf("nothing was changed: %w%.0w", err, device.ErrUnavailable)
	}
	if err := s.finishEarlier(ctx, c); err != nil {
		return err
	}
	return s.Store.Begin(ctx, c)
}

// eachRow visits the rows of a device that a filter selects, in the order of their arrival.
func (s *Service) eachRow(ctx context.Context, deviceID string, f history.Filter, visit func(*history.Row) error) error {
	f.Keys, f.Columns = []string{deviceID}, history.AllColumns

	snapshot, err := s.Reader.Open(ctx, history.Devices, f)
	if err != nil {
		return err
	}
	defer snapshot.Close()
	return reader.Ordered(ctx, snapshot, reader.OrderedOptions{}, visit)
}

func arrivedIn(p history.Period) history.Filter { return history.Filter{From: p.From, To: p.To} }

func timeOf(ms int64) time.Time { return time.UnixMilli(ms).UTC() }

func timeText(ms int64) string { return timeOf(ms).Format(time.RFC3339Nano) }
