package history

import "context"

// ScanWithout scans a part, and leaves out the rows for which hidden returns true. The filter's columns must
// include Key and Time.
func ScanWithout(ctx context.Context, p Part, hidden func(key []byte, time int64) bool, visit func(*Batch) error) error {
	return Imports(nil).ScanWithout(ctx, p, hidden, visit)
}

// ScanWithout is the function of that name, but hidden gets the time of [Imports.Recorded]. The filter's columns
// must also include Partition.
func (all Imports) ScanWithout(ctx context.Context, p Part, hidden func(key []byte, time int64) bool, visit func(*Batch) error) error {
	if p.Info().Imported == 0 {
		all = nil
	}
	var spare Batch
	return p.Scan(ctx, func(b *Batch) error {
		b, err := b.without(all, hidden, &spare)
		if err != nil || b.Len == 0 {
			return err
		}
		return visit(b)
	})
}

// without returns the rows of b that are not hidden. The result is b itself, or else spare, which refers
// to the memory of b.
func (b *Batch) without(imports Imports, hidden func(key []byte, time int64) bool, spare *Batch) (*Batch, error) {
	if b.Page != nil {
		return b.pageWithout(imports, hidden, spare)
	}
	first := 0
	for imports == nil && first < b.Len && !hidden(b.Key[first], b.Time[first]) {
		first++
	}
	if first == b.Len {
		return b, nil
	}
	spare.Reset()
	for i := range b.Len {
		if row := b.Row(i); !hidden(row.Key, imports.Recorded(&row)) {
			spare.Append(&row)
		}
	}
	return spare, nil
}

func (b *Batch) pageWithout(imports Imports, hidden func(key []byte, time int64) bool, spare *Batch) (*Batch, error) {
	keys, err := b.Page.Vector(KeyColumn)
	if err != nil {
		return nil, err
	}
	times, err := b.Page.Vector(TimeColumn)
	if err != nil {
		return nil, err
	}
	spare.Reset()
	var row Row
	for i := b.Selected.Next(0); i < MaxPageRows; i = b.Selected.Next(i + 1) {
		if imports != nil {
			if err := b.Page.Row(i, Partition, &row); err != nil {
				return nil, err
			}
		}
		row.Time = times.Ints[i]
		if !hidden(keys.Texts[keys.Codes[i]], imports.Recorded(&row)) {
			spare.Selected.Add(i)
		}
	}
	spare.Page, spare.Len = b.Page, spare.Selected.Len()
	return spare, nil
}
