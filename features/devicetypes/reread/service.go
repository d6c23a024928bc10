package reread

import (
	"context"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/devicetypes/catalog"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/sql"
)

const (
	prefix        = settings.TypeReread
	formatVersion = 1
)

// Options configure a [Service]. All fields but Registerer are required.
type Options struct {
	Settings   catalog.Settings
	Catalog    *catalog.Catalog
	Fleet      Fleet
	Past       pastsql.Service
	Rewriter   pastsql.Rewriter
	Functions  sql.Functions
	Sleep      func(context.Context, time.Duration) bool
	Registerer prometheus.Registerer
}

// Service runs rereads, and implements [pastsql.Types]. It is safe for concurrent use.
type Service struct {
	Options
	records  *settings.View[map[string]record] // by the type's name
	messages *prometheus.CounterVec
}

// record is the setting of one type.
type record struct {
	Version int     `json:"version"`
	Stale   stale   `json:"stale,omitzero"`
	Job     job     `json:"job,omitzero"`
	Covers  []cover `json:"covers,omitempty"` // newest first
	// Forgotten has the messages that were reread, but that no cover has room for.
	Forgotten stale      `json:"forgotten,omitzero"`
	Surveyed  checkpoint `json:"surveyed,omitzero"`
	Orphans   stale      `json:"orphans,omitzero"` // see [attempt.findOrphans]
}

// New returns a service. It does no I/O.
func New(o Options) *Service {
	return &Service{
		Options: o,
		records: settings.NewView(o.Settings, prefix, decodeRecords),
		messages: promauto.With(o.Registerer).NewCounterVec(prometheus.CounterOpts{
			Name: "gemello_type_reread_messages_total", Help: "Stored messages that rereads have read, by outcome. Dry runs do not count.",
		}, []string{"outcome"}),
	}
}

func decodeRecords(values map[string][]byte, _ map[string]record) map[string]record {
	all := map[string]record{}
	for key, value := range values {
		var r record
		if json.Unmarshal(value, &r) != nil || r.Version != formatVersion {
			continue
		}
		for i := range r.Covers {
			r.Covers[i].compiled = sync.OnceValues(r.Covers[i].compile)
		}
		all[key[len(prefix):]] = r
	}
	return all
}

// update changes the record of a type, and deletes a record that has become empty. audit may be nil.
func (s *Service) update(ctx context.Context, name string, audit *device.SettingChange, change func(*record) error) error {
	return s.Settings.Transact(ctx, func(values map[string][]byte) ([]settings.Entry, error) {
		r := record{Version: formatVersion}
		old := values[prefix+name]
		if old != nil && (json.Unmarshal(old, &r) != nil || r.Version != formatVersion) {
			return nil, fmt.Errorf("this version of gemello cannot read the setting %s; upgrade the node", prefix+name)
		}
		if err := change(&r); err != nil {
			return nil, err
		}
		entry := settings.Entry{Key: prefix + name, Audit: audit}
		if r.Job.ID != "" || !r.Stale.Arrived.IsZero() || r.Surveyed.At != 0 {
			entry.Value = rest.Marshal(r)
		}
		if string(entry.Value) == string(old) {
			return nil, nil
		}
		return []settings.Entry{entry}, nil
	})
}

// Forget implements [pastsql.Types].
func (s *Service) Forget(ctx context.Context, deviceID string) error {
	if err := s.Settings.CatchUpShared(ctx); err != nil {
		return err
	}

	isExample := func(note string) bool {
		sender, _, _ := strings.Cut(note, ": ")
		return sender == deviceID || strings.HasPrefix(sender, deviceID+"/")
	}
	isOfDevice := func(key string, _ frozen) bool { return device.ParseKey(key).Device == deviceID }

	for name := range s.records.Get() {
		err := s.update(ctx, name, nil, func(r *record) error {
			r.Job.Notes = slices.DeleteFunc(r.Job.Notes, isExample)
			for _, c := range r.Covers {
				maps.DeleteFunc(c.Senders, isOfDevice)
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// meaningOf returns a hash of all that decides a type's readings, or 0 if the type is missing or unusable.
func meaningOf(e *catalog.Entry) uint32 {
	if e == nil || e.Compiled == nil {
		return 0
	}
	drivers := slices.Clone(e.Drivers)
	for i := range drivers {
		drivers[i].Write = nil // it changes no reading
	}
	parts := []any{e.Name, e.Devices, e.Priority, drivers}
	for _, f := range e.Fields {
		parts = append(parts, f.Name, f.Kind, f.Min, f.Max)
	}
	return crc32.ChecksumIEEE(rest.Marshal(parts)) | 1
}
