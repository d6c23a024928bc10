package reread

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/devicetypes/catalog"
	"github.com/gemello/gemello/features/devicetypes/definition"
	"github.com/gemello/gemello/features/devicetypes/driver"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql/past"
	"github.com/gemello/gemello/windows"
)

// These limits keep a type's setting within one record of the log.
const (
	maxCovers      = 16
	maxFrozenBytes = 128 << 10 // of one cover's senders
)

// cover lets a scan of the log repeat what a job has read, because the log's records never change.
//
// A cover has its own copies of the type and of the senders' twin values. With the present ones, an edit or the
// deletion of a device would change old readings. What does not fit into the setting, whether a sender or a whole
// cover, is added to [record.Forgotten], and queries warn of it.
type cover struct {
	Job          string            `json:"job"`
	Arrived      history.Period    `json:"arrived"`
	Senders      map[string]frozen `json:"senders"`        // by device.Ref.Key
	Full         bool              `json:"full,omitempty"` // further senders are read with their present twins
	PresentTwins bool              `json:"presentTwins"`
	Forced       []string          `json:"forced,omitempty"` // see [reader]
	Type         catalog.Stored    `json:"type"`

	compiled func() (*driver.Type, error) // compiles Type once; set only in Service.records
}

func (c *cover) compile() (*driver.Type, error) { return driver.Compile(&c.Type.Type) }

// devices returns the sorted IDs of the senders.
func (c *cover) devices() (ids []string) {
	for key := range c.Senders {
		ids = append(ids, device.ParseKey(key).Device)
	}
	slices.Sort(ids)
	return ids
}

// putCover stores the cover of the running job, and drops the oldest covers if they no longer fit.
func (r *record) putCover(c cover) {
	r.Covers = slices.DeleteFunc(r.Covers, func(old cover) bool { return old.Job == c.Job })
	r.Covers = slices.Insert(r.Covers, 0, c)
	for len(r.Covers) > maxCovers || (len(r.Covers) > 1 && len(rest.Marshal(r.Covers)) > definition.MaxBytes) {
		last := len(r.Covers) - 1
		r.Forgotten.add(r.Covers[last].Arrived.Span(), r.Covers[last].devices()...)
		r.Covers = r.Covers[:last]
	}
}

// Overlay implements [history.Overlay]. A row gets the readings of the newest job that has not kept the row.
func (s *Service) Overlay(ctx context.Context, arrived windows.Span) (read history.Reread, _ error) {
	records := s.records.Get()
	var covers []cover
	for _, r := range records {
		covers = append(covers, r.Covers...)
	}
	covers = slices.DeleteFunc(covers, func(c cover) bool { return !c.Arrived.Span().Overlaps(arrived) })
	slices.SortFunc(covers, func(a, b cover) int { return cmp.Compare(a.Arrived.To, b.Arrived.To) })
	for _, c := range covers {
		compiled, err := c.compiled()
		if err != nil {
			return nil, err
		}
		r := s.newReader(s.Catalog.Current().With(&catalog.Entry{Stored: c.Type, Compiled: compiled}))
		r.repeats, r.forced = c, c.Forced
		forgotten := records[c.Type.Name].Forgotten
		older := read
		read = func(row *history.Row, recorded int64) ([]byte, error) {
			ref := refOf(row)
			f, named := c.Senders[ref.Key()]
			coversDevice := named || (c.Full && forgotten.mayHave(ref.Device))

			// An earlier job may have given the row to another type.
			readBy := device.Readings(row.Readings).Type()
			mayHaveMoved := f.Outsider || (readBy != "" && readBy != c.Type.Name)
			if coversDevice && mayHaveMoved && older != nil {
				readings, err := older(row, recorded)
				if err != nil {
					return nil, err
				}
				row = new(*row)
				row.Readings = slices.Clone(readings)
			}

			if coversDevice && c.Arrived.Span().HasMillis(row.Time) {
				outcome, err := r.judge(ctx, c.Type.Name, row, recorded, c.PresentTwins)
				if err != nil || outcome == Same || replaces(outcome) {
					return r.readings, err
				}
			}
			if older == nil {
				return row.Readings, nil
			}
			return older(row, recorded)
		}
	}
	return read, nil
}

// tidy drops what a record says about rows that the log has lost, and then the record of a deleted type.
func (s *Service) tidy(ctx context.Context, name string, known record) error {
	var lostBefore int64
	for _, c := range known.Covers {
		if s.logHasLost(ctx, c.Arrived.To) {
			lostBefore = c.Arrived.To
			break
		}
	}
	deleted := func() bool { return s.Catalog.Current().Named(name) == nil }
	if lostBefore == 0 && (len(known.Covers) > 0 || !deleted()) {
		return nil
	}
	return s.update(ctx, name, nil, func(r *record) error {
		r.Covers = slices.DeleteFunc(r.Covers, func(c cover) bool { return c.Arrived.To <= lostBefore })
		if r.Forgotten.Arrived.To <= lostBefore {
			r.Forgotten = stale{}
		}
		if len(r.Covers) == 0 && r.Job.State != Running && deleted() {
			*r = record{}
		}
		return nil
	})
}

// logHasLost reports whether the log is known to have no message from before a time. The retention alone does not
// tell, because a log can delete records late. The records that files have count too, since the files may expire first.
func (s *Service) logHasLost(ctx context.Context, before int64) (lost bool) {
	ctx, cancel := context.WithTimeout(ctx, surveyTime)
	defer cancel()
	kept, err := s.Past.Keeps(ctx, history.Devices)
	if err != nil || s.Past.Now().Sub(time.UnixMilli(before))/2 < kept.Log {
		return false
	}
	err = s.withSnapshot(ctx, history.Filter{To: before, WholeLog: true}, func(snapshot *history.Snapshot, _ past.Options) error {
		lost = len(snapshot.Parts) == 0
		return nil
	})
	return lost && err == nil
}
