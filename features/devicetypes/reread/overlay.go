package reread

import (
	"cmp"
	"context"
	"slices"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/features/devicetypes/catalog"
	"github.com/gemello/gemello/features/devicetypes/definition"
	"github.com/gemello/gemello/features/devicetypes/driver"
	"github.com/gemello/gemello/persistence/history"
)

const maxCovers = 16

// cover is what a job has read. It has its own copy of the type, so that a later edit changes no reading.
type cover struct {
	Job          string         `json:"job"`
	Arrived      history.Period `json:"arrived"`
	Devices      []string       `json:"devices"` // as in stale
	PresentTwins bool           `json:"presentTwins"`
	Type         catalog.Stored `json:"type"`
}

func (r *record) cover(c cover) {
	if len(r.Covers) > 0 && r.Covers[0].Job == c.Job {
		c.Arrived, r.Covers = c.Arrived.Join(r.Covers[0].Arrived), r.Covers[1:]
	}
	r.Covers = slices.Insert(r.Covers, 0, c)
	for len(r.Covers) > maxCovers || (len(r.Covers) > 1 && len(rest.Marshal(r.Covers)) > definition.MaxBytes) {
		r.Covers = r.Covers[:len(r.Covers)-1]
	}
}

// Overlay implements [history.Overlay]. A row gets the readings of the newest job that has not kept the row.
func (s *Service) Overlay(ctx context.Context, arrived history.Period) (read history.Reread, _ error) {
	var covers []cover
	for _, r := range s.records.Get() {
		covers = append(covers, r.Covers...)
	}
	covers = slices.DeleteFunc(covers, func(c cover) bool { return !c.Arrived.Overlaps(arrived) })
	slices.SortFunc(covers, func(a, b cover) int { return cmp.Compare(a.Arrived.To, b.Arrived.To) })
	for _, c := range covers {
		compiled, err := driver.Compile(&c.Type.Type, c.Type.SQLRules)
		if err != nil {
			return nil, err
		}
		r, older := s.newReader(s.Catalog.Current().With(&catalog.Entry{Stored: c.Type, Compiled: compiled})), read
		read = func(row *history.Row, recorded int64) ([]byte, error) {
			if c.Arrived.Has(row.Time) && (len(c.Devices) == maxNamed || has(c.Devices, string(row.Key))) {
				if outcome, err := r.judge(ctx, c.Type.Name, row, recorded, c.PresentTwins); err != nil || outcome == Same || replaces(outcome) {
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
