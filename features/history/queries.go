package history

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/features/history/budget"
	"github.com/gemello/gemello/features/history/historyapi"
	"github.com/gemello/gemello/features/history/logsource"
	"github.com/gemello/gemello/features/history/reader"
	"github.com/gemello/gemello/features/history/running"
	"github.com/gemello/gemello/features/history/topics"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/hub/ties"
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/syntax"
)

// openQueries returns the service that reads the past. It may create the directory scratch, which
// the node removes at each start.
func openQueries(p *hub.Parts, needs Needs, stored reader.Hiding, histories *topics.Registry, location, scratch string) (*historyapi.Service, error) {
	limits, err := budget.New(budget.Options{
		Memory: p.Memory.Shares.Total, MemoryShort: p.Memory.IsShort,
		Scratch: scratch, KeepFree: int64(p.Config.Files.KeepFree), DiskFree: p.DiskFree,
		Pools: p.Pools, Registerer: p.Registerer,
	})
	if err != nil {
		return nil, err
	}
	active, err := running.New(running.Options{
		Node: p.Node, Timeout: time.Duration(p.Config.History.QueryTimeout), Peers: p.Actors,
		Audit: p.Actors.Registry.AuditSettings, Now: p.Clock.Now, Registerer: p.Registerer,
	})
	if err != nil {
		return nil, err
	}
	return historyapi.New(historyapi.Options{
		Reader: stored, Survey: stored.Survey, Devices: p.Actors.Registry, Fleet: p.Actors, Groups: p.Groups, Running: active,
		Ties:      ties.Store{Node: p.Actors, Log: p.Log, Hub: p.Config.Hub},
		Topics:    func(ctx context.Context) ([]string, error) { return queryableTopics(ctx, p, histories, location != "") },
		FindTopic: p.FindTopic, Closed: p.Log.Closed, Hub: p.Config.Hub, Location: location, Budget: limits,
		Edition:      p.Actors.SharedSettings().HistoryEdition,
		Declared:     func(source string) []sql.Column { return declaredColumns(p, source) },
		HasPeriods:   func(source string) bool { return slices.Contains(p.Actors.Catalog.TopicsOfWindows(), source) },
		TwinVersions: p.Actors.TwinKeeper().NewVersions,
		Keeps: func(ctx context.Context, source string) (pastsql.Kept, error) {
			return keeps(ctx, p, histories, source)
		},
		Doubts: needs.Doubts, SoFar: needs.SoFar,
		Stale: func(f history.Filter, s *history.Snapshot) []warning.Coded {
			types := needs.Types()
			if types == nil {
				return nil
			}
			return types.Warnings(f, s)
		},
		OtherTypes: func(reads func(field string) bool) []string { return otherTypes(needs.Types(), reads) },
		Holds: func(source string) []eventlog.Hold {
			return p.Actors.HoldsBefore(logsource.TopicOf(p.Config.Hub, source))
		},
		// Arrival times come from the log's clock. If that clock is ahead, "now" must still include the
		// newest messages.
		Now:    func() time.Time { return p.Clock.Now().Add(max(p.Log.ClockOffset(), 0)) },
		Logger: p.Logger, Registerer: p.Registerer,
	})
}

// otherTypes returns the types that have no field which a query reads. A query that reads no field of any type
// may count the readings of all. types may be nil.
func otherTypes(types pastsql.Types, reads func(field string) bool) (names []string) {
	if types == nil {
		return nil
	}

	uses := types.Uses(reads)
	for _, use := range uses {
		if use.Drivers == nil {
			names = append(names, use.Name)
		}
	}
	if len(names) == len(uses) {
		return nil
	}
	return names
}

// declaredColumns returns the fields of the device types, or the columns of the pipelines that write to a topic.
func declaredColumns(p *hub.Parts, source string) (columns []sql.Column) {
	if source == history.Devices {
		for _, f := range p.Actors.Registry.TypeFields() {
			columns = append(columns, sql.Column{Name: f.Name, Type: syntax.TypeOf(f.Kind)})
		}
		return columns
	}
	for _, q := range p.Actors.Catalog.QueriesInto(source) {
		for _, c := range q.OutputColumns() {
			columns = append(columns, sql.Column{Name: c.Name, Type: syntax.TypeOf(c.Kind), HasNumbers: q.IsSum(c.Name)})
		}
	}
	return columns
}

// keeps returns how long a source is kept.
func keeps(ctx context.Context, p *hub.Parts, histories *topics.Registry, source string) (pastsql.Kept, error) {
	topic := logsource.TopicOf(p.Config.Hub, source)
	all, err := p.Log.DescribeConfigs(ctx, topic)
	configs, exists := all[topic]
	if !exists {
		return pastsql.Kept{}, fmt.Errorf("cannot find out how long topic %s is kept: %w", topic, cmp.Or(err, eventlog.ErrNoTopic))
	}
	kept := pastsql.Kept{Log: pastsql.Forever, Compacted: configs.HasPolicy("compact")}
	ms, known := configs.Number(eventlog.ConfigRetention)
	if known && configs.Deletes() && ms >= 0 && ms < pastsql.Forever.Milliseconds() {
		kept.Log = time.Duration(ms) * time.Millisecond
	}
	switch {
	case whyOff(p) != "":
	case source == history.Devices:
		kept.History = devicesKeep(p)
	default:
		err = p.Actors.SharedSettings().CatchUpShared(ctx) // another node may have just started the history
		kept.History = histories.Keep(source)
	}
	return kept, err
}

// queryableTopics returns the topics of the log. If the node has a history, it adds the topics of which a
// restore has left only the history.
func queryableTopics(ctx context.Context, p *hub.Parts, histories *topics.Registry, hasHistory bool) ([]string, error) {
	names, err := p.Log.TopicNames(ctx)
	if err != nil || !hasHistory {
		return names, err
	}
	for _, t := range histories.List() {
		if slices.Contains(names, t.Name) {
			continue
		}
		if found, err := histories.HasFiles(ctx, t.Name); err != nil {
			return nil, err
		} else if found {
			names = append(names, t.Name)
		}
	}
	return names, nil
}
