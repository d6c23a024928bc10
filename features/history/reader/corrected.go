package reader

import (
	"slices"

	"github.com/gemello/gemello/features/history/corrections"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/windows"
)

func (q *query) loadCorrections() (err error) {
	if q.source == history.Devices && q.o.Corrections != nil {
		q.corrected, err = q.o.Corrections()
	}
	return err
}

// correctingScan applies the corrections that a file does not have yet. The scan must read all columns.
type correctingScan struct {
	set     corrections.Set
	unfiled map[string]windows.Span // see [corrections.Set.Unfiled]
	visit   func(*history.Batch) error

	spare history.Batch
}

func (s *correctingScan) isUnfiled(key []byte, time int64) bool {
	times, found := s.unfiled[string(key)]
	return found && times.HasMillis(time)
}

func (s *correctingScan) batch(b *history.Batch) (err error) {
	if b.Page != nil {
		return s.page(b)
	}

	s.spare.Reset()
	for i := range b.Len {
		row := b.Row(i)
		if s.isUnfiled(row.Key, row.Time) {
			row.Readings, err = s.set.Apply(&row)
		}
		if err != nil {
			return err
		}
		s.spare.Append(&row)
	}
	return s.visit(&s.spare)
}

// page passes the corrected rows on with their readings, because the page's columns have the old values. The rows
// between them stay in the page, so a correction does not slow down the other devices.
func (s *correctingScan) page(b *history.Batch) error {
	keys, err := b.Page.Vector(history.KeyColumn)
	if err != nil {
		return err
	}

	isCorrected := func(key []byte) bool { return !s.unfiled[string(key)].IsZero() }
	if !slices.ContainsFunc(keys.Texts, isCorrected) {
		return s.visit(b)
	}

	times, err := b.Page.Vector(history.TimeColumn)
	if err != nil {
		return err
	}

	var corrected []int // the vectors are not valid after the first visit
	for i := range b.Selected.All {
		if s.isUnfiled(keys.Texts[keys.Codes[i]], times.Ints[i]) {
			corrected = append(corrected, i)
		}
	}

	from := 0
	for _, i := range corrected {
		if err := s.visitRange(b, from, i); err != nil {
			return err
		}
		if err := s.visitRow(b.Page, i); err != nil {
			return err
		}
		from = i + 1
	}
	return s.visitRange(b, from, b.Page.Rows())
}

// visitRange passes on the selected rows [from, to) of a page.
func (s *correctingScan) visitRange(b *history.Batch, from, to int) error {
	if from == to {
		return nil
	}

	part := history.Batch{Page: b.Page}
	part.Selected.AddRange(from, to)
	part.Selected.And(&b.Selected)

	part.Len = part.Selected.Len()
	if part.Len == 0 {
		return nil
	}
	return s.visit(&part)
}

func (s *correctingScan) visitRow(page history.Page, i int) (err error) {
	var row history.Row
	if err := page.Row(i, history.AllColumns, &row); err != nil {
		return err
	}

	row.Readings, err = s.set.Apply(&row)
	if err != nil {
		return err
	}

	s.spare.Reset()
	s.spare.Append(&row)
	return s.visit(&s.spare)
}
