package queries

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/actors/registry"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/query"
)

// settingIndexes is the setting of the indexes: indexSetting.
const settingIndexes = "indexes"

// How many indexes there may be of each origin; together devices.MaxIndexes.
const (
	maxOwnIndexes    = 16 // made by people
	maxConfigIndexes = 8  // of the target conditions of configurations
	maxQueryIndexes  = 8  // of queries seen often
)

// Origins of an index.
const (
	IndexByOperator = "operator"
	IndexByConfig   = "configurations"
	IndexByQueries  = "queries"
)

// indexSetting is the value of the setting.
type indexSetting struct {
	Paths   []string `json:"paths"`             // made by people, in order of their making
	Queries []string `json:"queries,omitempty"` // made because of queries
	Never   []string `json:"never,omitempty"`   // not to be made because of queries
}

// Indexer keeps the indexes of all partitions as the settings want them.
type Indexer struct {
	IndexerOptions
	rowsRead *prometheus.CounterVec // by access path
	wake     chan struct{}          // holds one token after a change

	mu       sync.Mutex     // guards the following; nothing is called while it is held
	scans    map[string]int // pages that an index might have served, by path
	halvedAt time.Time      // when the counts were halved last
}

// IndexerOptions are what an indexer works with. All but Registerer are required.
type IndexerOptions struct {
	Registry   *registry.Registry
	Settings   *settings.Settings
	Now        func() time.Time
	Logger     *slog.Logger
	Registerer prometheus.Registerer // nil: metrics are kept but not exposed
}

// NewIndexer returns an indexer that does nothing until [Indexer.Run].
func NewIndexer(o IndexerOptions) *Indexer {
	x := &Indexer{IndexerOptions: o, wake: make(chan struct{}, 1), scans: map[string]int{},
		rowsRead: prometheus.NewCounterVec(prometheus.CounterOpts{Name: "query_rows_read_total", Help: "Devices and modules that device queries examined, by access method: scan, id or index."}, []string{"access"})}
	if o.Registerer != nil {
		prometheus.WrapRegistererWithPrefix("gemello_", o.Registerer).MustRegister(x.rowsRead)
	}
	return x
}

func (x *Indexer) indexSetting() (s indexSetting, err error) {
	if v := x.Settings.Get(settingIndexes); v != nil {
		err = json.Unmarshal(v, &s)
	}
	if err != nil {
		err = fmt.Errorf("cannot parse the stored setting %s, which is damaged or from a newer version of gemello: %w", settingIndexes, err)
	}
	return s, err
}

// wantedIndexes returns the paths that are to have an index, in order, and what
// for. It is a function of the settings.
func (x *Indexer) wantedIndexes() (map[string][]string, error) {
	s, err := x.indexSetting()
	if err != nil {
		return nil, err
	}
	by := map[string][]string{}
	add := func(paths []string, limit int, origin string) {
		for _, p := range paths {
			if limit == 0 {
				return
			}
			if !slices.Contains(by[p], origin) {
				by[p] = append(by[p], origin)
				limit--
			}
		}
	}
	add(s.Paths, maxOwnIndexes, IndexByOperator)
	all, err := x.Settings.Configurations()
	if err != nil {
		return nil, err
	}
	var targets []string
	for _, id := range slices.Sorted(maps.Keys(all)) {
		if q, err := query.ParseCondition(all[id].Condition); err == nil {
			q.Reach().Paths(func(p string) { targets = append(targets, p) })
		}
	}
	add(targets, maxConfigIndexes, IndexByConfig)
	add(s.Queries, maxQueryIndexes, IndexByQueries)
	return by, nil
}

// CreateIndex makes an index over a path and reports whether it is new. It is
// used when it has been built, which goes on after the return. The error wraps
// device.ErrArgument.
func (x *Indexer) CreateIndex(ctx context.Context, path string, a device.Audit) (text string, created bool, err error) {
	p, err := query.ParseIndexPath(path)
	if err != nil {
		return "", false, err
	}
	text, _ = p.IndexText()
	err = x.changeIndexes(ctx, "create", text, a, func(s *indexSetting) error {
		if slices.Contains(s.Paths, text) {
			return errUnchanged
		}
		if len(s.Paths) == maxOwnIndexes {
			return fmt.Errorf("%w: the hub already has the maximum of %d indexes; drop an index first", device.ErrArgument, maxOwnIndexes)
		}
		without(&s.Never, text)
		without(&s.Queries, text)
		s.Paths = append(s.Paths, text)
		return nil
	})
	if errors.Is(err, errUnchanged) {
		return text, false, nil
	}
	return text, err == nil, err
}

// DropIndex removes an index that CreateIndex or queries have made; it will not
// be made again because of queries. The errors wrap query.ErrNoIndex and
// device.ErrArgument.
func (x *Indexer) DropIndex(ctx context.Context, path string, a device.Audit) error {
	p, err := query.ParseIndexPath(path)
	if err != nil {
		return err
	}
	text, _ := p.IndexText()
	return x.changeIndexes(ctx, "drop", text, a, func(s *indexSetting) error {
		if without(&s.Paths, text) || without(&s.Queries, text) {
			if s.Never = append(s.Never, text); len(s.Never) > 4*maxQueryIndexes {
				s.Never = s.Never[1:]
			}
			return nil
		}
		wanted, err := x.wantedIndexes()
		if err == nil && wanted[text] != nil {
			return fmt.Errorf("%w: cannot drop the index on %s because a configuration's target condition uses it; the index is removed with that configuration", device.ErrArgument, text)
		}
		return fmt.Errorf("%w: %s", query.ErrNoIndex, text)
	})
}

func without(list *[]string, text string) bool {
	i := slices.Index(*list, text)
	if i < 0 {
		return false
	}
	*list = slices.Delete(*list, i, i+1)
	return true
}

// errUnchanged ends a change that would change nothing.
var errUnchanged = errors.New("the list of indexes is unchanged (a signal to skip the write, not a failure)")

func (x *Indexer) changeIndexes(ctx context.Context, action, path string, a device.Audit, change func(*indexSetting) error) error {
	c := device.SettingChange{Setting: settingIndexes, Action: action, Object: "indexes/" + path, Audit: a}
	err := x.Settings.Change(ctx, c, func(old []byte) ([]byte, error) {
		var s indexSetting
		if old != nil {
			if err := json.Unmarshal(old, &s); err != nil {
				return nil, fmt.Errorf("cannot parse the stored setting %s, which is damaged or from a newer version of gemello: %w", settingIndexes, err)
			}
		}
		if err := change(&s); err != nil {
			return nil, err
		}
		return json.Marshal(&s)
	})
	if err == nil {
		x.Wake()
	}
	return err
}

// Wake has Run reconcile the indexes now.
func (x *Indexer) Wake() {
	select {
	case x.wake <- struct{}{}:
	default:
	}
}

// Indexes returns the indexes in order of their paths.
func (x *Indexer) Indexes(ctx context.Context) ([]query.Index, error) {
	wanted, err := x.wantedIndexes()
	if err != nil {
		return nil, err
	}
	views := map[string]*query.Index{}
	for p, by := range wanted {
		views[p] = &query.Index{Path: p, By: by}
	}
	all, err := registry.AskAll(ctx, x.Registry, getIndexes{})
	if err != nil {
		return nil, fmt.Errorf("cannot list the indexes: %w", err)
	}
	for _, states := range all {
		for _, s := range states {
			if v := views[s.Path]; v != nil && s.Ready {
				v.Partitions++
				v.Ready = v.Partitions == int(x.Registry.Partitions())
			}
		}
	}
	out := make([]query.Index, 0, len(views))
	for _, p := range slices.Sorted(maps.Keys(views)) {
		out = append(out, *views[p])
	}
	return out, nil
}
