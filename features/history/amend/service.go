package amend

import (
	"context"
	"log/slog"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/latest"
	"github.com/gemello/gemello/features/history/corrections"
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
}

// Options configure a [Service]. All fields but Types, File and Registerer are required.
type Options struct {
	Store  *corrections.Store
	Reader history.Reader // hides deleted rows, and applies the corrections
	Fleet  Fleet
	Types  func() pastsql.Types // may return nil

	// Ready fails until all nodes know corrections.
	Ready func() error
	// Mark starts the repairs for a change, and Advice names the pipelines that will not follow it.
	Mark   func(context.Context, corrections.Change, TimesIn) error
	Advice func(corrections.Change) []string
	// File gives the rows of some devices in the history's files their corrected readings. It is nil without a history.
	File func(ctx context.Context, devices []string, arrived windows.Span) error
	// Keeps returns how long the hub keeps readings.
	Keeps func(context.Context) (time.Duration, error)

	Now        func() time.Time // the clock that gives messages their arrival times
	Logger     *slog.Logger
	Registerer prometheus.Registerer
}

// Service changes the past. It is safe for concurrent use.
//
// # Steps
//
//  1. Any node stores the correction together with a [corrections.Change]. Queries follow at once.
//  2. The same node announces the change: it marks the windows for repairs, and corrects the latest values.
//  3. The leader of the history replaces the files, and removes the change.
//
// A backdated tag is stored by its device's partition, so its change is stored before that, and has no step 3.
// The leader repeats step 2 for a change that its node has left behind. Each step can be repeated.
type Service struct {
	Options
	made *prometheus.CounterVec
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
		Name: "gemello_history_corrections_pending", Help: "Corrections that repairs, latest values or the history's files have yet to follow.",
	}, func() float64 {
		set, _ := o.Store.Known() // queries report the error
		return float64(len(set.Changes()))
	})
	return s
}

// The actions in the metrics, in the audit trail and in the list of corrections.
const actionVoid, actionCorrect, actionUndo, actionBackdate = "void", "correct", "undo", "backdate"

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
