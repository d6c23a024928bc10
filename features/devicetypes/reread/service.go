package reread

import (
	"context"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"time"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/latest"
	"github.com/gemello/gemello/features/devicetypes/catalog"
	"github.com/gemello/gemello/hub/pastsql"
	"github.com/gemello/gemello/sql"
)

const prefix, formatVersion = "type-reread/", 1

// Fleet is the part of the registry that a service uses.
type Fleet interface {
	Partitions() int32
	Twin(context.Context, device.Ref) (device.Document, error)
	Documents(ctx context.Context, p int32, after device.Ref, limit int) ([]device.Document, error)
	CorrectLatest(context.Context, device.Ref, *latest.Correction) error
}

// Options configure a [Service]. All fields are required.
type Options struct {
	Settings  catalog.Settings
	Catalog   *catalog.Catalog
	Fleet     Fleet
	Past      pastsql.Service
	Rewriter  pastsql.Rewriter
	Functions sql.Functions
	Ready     func() error // fails until all nodes know rereads
	Sleep     func(context.Context, time.Duration) bool
}

// Service runs rereads, and implements [pastsql.Types]. It is safe for concurrent use.
type Service struct {
	Options
	records *settings.View[map[string]record] // by the type's name
}

// record is the setting of one type.
type record struct {
	Version int     `json:"version"`
	Stale   stale   `json:"stale,omitzero"`
	Job     job     `json:"job,omitzero"`
	Covers  []cover `json:"covers,omitempty"` // newest first
}

// New returns a service. It does no I/O.
func New(o Options) *Service {
	return &Service{o, settings.NewView(o.Settings, prefix, func(values map[string][]byte, _ map[string]record) map[string]record {
		all := map[string]record{}
		for key, value := range values {
			var r record
			if json.Unmarshal(value, &r) == nil && r.Version == formatVersion {
				all[key[len(prefix):]] = r
			}
		}
		return all
	})}
}

// update changes the record of a type, and deletes a record that has become empty. audit may be nil.
func (s *Service) update(ctx context.Context, name string, audit *device.SettingChange, change func(*record) error) error {
	return s.Settings.Transact(ctx, func(values map[string][]byte) ([]settings.Entry, error) {
		r, old := record{Version: formatVersion}, values[prefix+name]
		if old != nil && (json.Unmarshal(old, &r) != nil || r.Version != formatVersion) {
			return nil, fmt.Errorf("this version of gemello cannot read the setting %s; upgrade the node", prefix+name)
		}
		entry, err := settings.Entry{Key: prefix + name, Audit: audit}, change(&r)
		if r.Job.ID != "" || !r.Stale.Arrived.IsZero() {
			entry.Value = rest.Marshal(r)
		}
		if err != nil || string(entry.Value) == string(old) {
			return nil, err
		}
		return []settings.Entry{entry}, nil
	})
}

// meaningOf returns a hash of all that decides a type's readings, or 0 if the type is missing or unusable.
func meaningOf(e *catalog.Entry) uint32 {
	if e == nil || e.Compiled == nil {
		return 0
	}
	parts := []any{e.Name, e.Devices, e.Priority, e.Drivers}
	for _, f := range e.Fields {
		parts = append(parts, f.Name, f.Kind, f.Min, f.Max)
	}
	return crc32.ChecksumIEEE(rest.Marshal(parts)) | 1
}
