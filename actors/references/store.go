package references

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
	"weak"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/payload"
	"github.com/gemello/gemello/sql/pipeline"
)

// Keys of the settings. A reference is named by its [pipeline.ReferenceKey].
const (
	versionPrefix = "reference/"         // + reference + "/" + ID: a Version
	chunkPrefix   = "reference-data/"    // + digest: a storedChunk
	problemPrefix = "reference-problem/" // + reference: why its topic is not followed, as a JSON string
)

// Version describes one version of a reference.
type Version struct {
	Format int `json:"format"`
	// ID is greater for a newer version, also after the pipeline was deleted and created again.
	ID uint64 `json:"id"`
	// Number counts the versions of the reference from 1.
	Number   int       `json:"number"`
	Created  time.Time `json:"created"`
	File     string    `json:"file,omitempty"`
	Topic    string    `json:"topic,omitempty"`
	Registry string    `json:"registry,omitempty"` // that has the schemas of the topic
	Rows     int       `json:"rows"`
	Bytes    int       `json:"bytes"`
	Digest   string    `json:"digest"` // of the rows
	Chunks   []string  `json:"chunks"`
	// Configured is the digest of the rows that a node's configuration has last supplied.
	Configured string `json:"configured,omitempty"`
}

// Options configure a Store. All but Registerer are required.
type Options struct {
	Settings *settings.Settings
	Log      *eventlog.Log
	// Schemas returns the schemas of a registry. Only references with a registry need it.
	Schemas    func(ctx context.Context, url string) payload.Schemas
	Now        func() time.Time
	Logger     *slog.Logger
	Registerer prometheus.Registerer // nil: metrics are kept but not exposed
}

// Store is a node's view of the reference data. Its methods are safe for concurrent use.
type Store struct {
	o       Options
	metrics *metrics
	budget  int // bytes of all stored chunks
	view    *settings.View[catalog]

	mu     sync.Mutex          // guards the following
	parsed map[string]*Version // by the key of the setting, whose value never changes

	loading sync.Mutex                         // guards tables, and is held while one is built, so that all partitions get the same
	tables  map[string]weak.Pointer[sql.Table] // by digest
}

// catalog has the versions of each reference, the oldest first. It is never changed.
type catalog map[string][]*Version

// New returns a store over the settings.
func New(o Options) *Store {
	s := &Store{o: o, metrics: newMetrics(o.Registerer), budget: MaxStoredBytes, tables: map[string]weak.Pointer[sql.Table]{}}
	s.view = settings.NewView(o.Settings, versionPrefix, func(values map[string][]byte, _ catalog) catalog { return s.catalogOf(values) })
	return s
}

func versionKey(reference string, id uint64) string {
	return versionPrefix + reference + "/" + strconv.FormatUint(id, 10)
}

// current returns the catalog of this node's settings.
func (s *Store) current() catalog { return s.view.Get() }

// catalogOf returns the catalog of the given settings. It leaves out versions in an unknown format,
// so that only their own pipelines wait.
func (s *Store) catalogOf(values map[string][]byte) catalog {
	s.mu.Lock()
	defer s.mu.Unlock()
	all, parsed := catalog{}, map[string]*Version{}
	for key, value := range values {
		rest, ok := strings.CutPrefix(key, versionPrefix)
		slash := strings.LastIndexByte(rest, '/')
		if !ok || slash < 0 {
			continue
		}
		v := s.parsed[key]
		if v == nil {
			if v = new(Version); json.Unmarshal(value, v) != nil || v.Format != format {
				continue
			}
		}
		parsed[key], all[rest[:slash]] = v, append(all[rest[:slash]], v)
	}
	for _, list := range all {
		slices.SortFunc(list, func(a, b *Version) int { return cmp.Compare(a.ID, b.ID) })
	}
	s.parsed = parsed
	return all
}

func (c catalog) newest(key string) *Version {
	if list := c[key]; len(list) > 0 {
		return list[len(list)-1]
	}
	return nil
}

func (c catalog) find(key string, id uint64) *Version {
	if i := slices.IndexFunc(c[key], func(v *Version) bool { return v.ID == id }); i >= 0 {
		return c[key][i]
	}
	return nil
}

// Versions returns the stored versions of a reference, the oldest first. They must not be changed.
func (s *Store) Versions(key string) []*Version { return s.current()[key] }

// Newest returns the newest version of a reference, or nil.
func (s *Store) Newest(key string) *Version { return s.current().newest(key) }

// Problem returns what is wrong with the topic of a reference, or "".
func (s *Store) Problem(key string) (problem string) {
	_ = json.Unmarshal(s.o.Settings.Get(problemPrefix+key), &problem) // a missing setting means no problem
	return problem
}

// Rows returns the rows of a version.
func (s *Store) Rows(v *Version) (pipeline.Rows, error) {
	var b strings.Builder
	b.Grow(min(v.Bytes, pipeline.MaxReferenceBytes))
	for _, digest := range v.Chunks {
		text, err := decodeChunk(s.o.Settings.Get(chunkPrefix+digest), digest)
		if err != nil {
			return "", err
		}
		b.WriteString(text)
	}
	return pipeline.Rows(b.String()), nil
}

// Table returns a version as a table, which is shared as long as any caller holds on to it.
func (s *Store) Table(v *Version) (*sql.Table, error) {
	s.loading.Lock()
	defer s.loading.Unlock()
	if table := s.tables[v.Digest].Value(); table != nil {
		return table, nil
	}
	for digest, p := range s.tables {
		if p.Value() == nil {
			delete(s.tables, digest)
		}
	}
	rows, err := s.Rows(v)
	if err != nil {
		return nil, err
	}
	table, err := sql.NewTable(string(rows))
	if err == nil {
		s.tables[v.Digest] = weak.Make(table)
	}
	return table, err
}

// Load returns the table of a version that a checkpoint or the journal names, or nil if that version
// has been deleted.
func (s *Store) Load(ctx context.Context, key string, id uint64) (*sql.Table, error) {
	if id == 0 {
		return nil, nil
	}
	v := s.current().find(key, id)
	if v == nil { // another node may know of the version before this one does
		if err := s.o.Settings.CatchUp(ctx); err != nil {
			return nil, fmt.Errorf("cannot look up version %d of the reference data: %w", id, err)
		}
		if v = s.current().find(key, id); v == nil {
			s.o.Logger.Warn("a version of reference data has been deleted, so a replay skips the records that were joined with it", "reference", key, "id", id)
			return nil, nil
		}
	}
	return s.Table(v)
}
