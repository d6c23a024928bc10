package historyapi

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/actors/twinfeed"
	"github.com/gemello/gemello/api"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/group"
	"github.com/gemello/gemello/features/history/budget"
	"github.com/gemello/gemello/features/history/columns"
	"github.com/gemello/gemello/features/history/running"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/internal/users"
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/windows/doubts"
)

// Devices reads the registry of devices, from any node of a cluster.
type Devices interface {
	Twin(ctx context.Context, ref device.Ref) (device.Document, error)
	// Documents returns the devices and modules of a partition that follow after, in order.
	Documents(ctx context.Context, partition int32, after device.Ref, limit int) ([]device.Document, error)
	// Remains returns the binary twin with the tags of a deleted device or module, or nil.
	Remains(ctx context.Context, ref device.Ref) ([]byte, error)
	PartitionOf(deviceID string) int32
	Partitions() int32
}

// Options configure the routes. All but Registerer are required.
type Options struct {
	Reader  history.Reader
	Devices Devices
	Fleet   Fleet
	// Survey opens a survey of the rows that Reader has.
	Survey func(ctx context.Context, source string, f history.Filter) (*history.Survey, error)
	// Edition and Declared return those fields of a [columns.Source].
	Edition  func(context.Context) (string, error)
	Declared func(source string) []sql.Column
	// HasPeriods returns that field of a [columns.Source]. It may be nil.
	HasPeriods func(source string) bool
	// Groups finds the devices of limited users.
	Groups group.Finder
	// Ties finds their rows in result topics.
	Ties Ties
	// FindTopic returns an error that helps the user if a topic does not exist in the log.
	FindTopic func(ctx context.Context, topic string) error
	// Topics returns the topics that are in the log or have a history, in any order.
	Topics func(context.Context) ([]string, error)
	// TwinVersions finds the earlier twins for a repair.
	TwinVersions func(twinfeed.VersionsOptions) *twinfeed.Versions
	// Keeps returns how long a source is kept.
	Keeps func(ctx context.Context, source string) (pastsql.Kept, error)
	// Doubts returns the doubtful windows of a topic. It may be nil.
	Doubts func(ctx context.Context, topic string) (doubts.Table, error)
	// SoFar computes open windows. It may be nil.
	SoFar pastsql.SoFar
	// Stale returns the warnings about readings that an earlier type has made. It may be nil.
	Stale func(history.Filter, *history.Snapshot) []warning.Coded
	// OtherTypes is that of [past.Options]. It may be nil.
	OtherTypes func(reads func(field string) bool) []string
	// Holds returns the transactions that keep rows from a source. It may be nil.
	Holds func(source string) []eventlog.Hold
	// Closed reports whether the running hub keeps a further topic to itself. It may be nil.
	Closed func(hub, topic string) bool
	// Hub is the name of the hub, with which the names of its internal topics begin.
	Hub string
	// Location is the folder or the bucket, as errors spell it. It is empty without a history.
	Location string
	Budget   *budget.Budget
	Running  *running.Registry
	// Now is the time from which ranges such as "7d" count back.
	Now        func() time.Time
	Logger     *slog.Logger
	Registerer prometheus.Registerer
}

// Service answers the requests that read the past. It also runs the queries of other features, as a
// pastsql.Service.
type Service struct {
	Options
	metrics  *metrics
	decoders sharedEngine
	columns  *columns.Lister
}

// New returns the service and registers its metrics.
func New(o Options) (*Service, error) {
	m, err := newMetrics(o.Registerer)
	if err != nil {
		return nil, fmt.Errorf("cannot register the metrics of queries: %w", err)
	}
	return &Service{Options: o, metrics: m, columns: columns.NewLister(o.Now)}, nil
}

type handler struct {
	*Service
	admin *api.Admin
}

// Routes returns the routes for an admin API.
func (s *Service) Routes(a *api.Admin) []rest.Route {
	h := &handler{s, a}
	return append([]rest.Route{
		{Method: "GET", Path: "devices/{device}/history", Name: "device_history", Right: users.ReadHub, Group: rest.PathDevice, Handle: h.deviceHistory},
		{Method: "GET", Path: "devices/{device}/history/chart", Name: "device_history_chart", Right: users.ReadHub, Group: rest.PathDevice, Handle: h.deviceChart},
		// The handler checks the rights for each source that the query names.
		{Method: "POST", Path: "sql", Name: "sql", Right: users.ReadTopics, Group: rest.Filtered, Handle: h.sql},
		{Method: "GET", Path: "sql/tables/{table}", Name: "show_sql_table", Right: users.ReadTopics, Group: rest.Filtered, Handle: h.showTable},
	}, s.Running.Routes()...)
}
