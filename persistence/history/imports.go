package history

import (
	"cmp"
	"slices"
)

// An imported row has a negative partition, which no log has. That number also names the row's import, so a
// row keeps its origin through every merge without a further column.

// ImportPartition returns the partition of the rows of an import. The number 0 is for an import that has no
// [Import], and that cannot be raw.
func ImportPartition(number int32, raw bool) int32 {
	if raw {
		return -2 * number
	}
	return -2*number - 1
}

// ImportNumber returns the [Import.Number] of the row's import, or 0.
func (r *Row) ImportNumber() int32 { return max(-r.Partition/2, 0) }

// ImportedAsReading reports whether the row was imported without a driver. Its body is then a finished
// reading, which a driver would convert a second time. The body of any other row is a message.
func (r *Row) ImportedAsReading() bool { return r.Partition%2 == -1 }

// Import describes one import, which can consist of many requests.
type Import struct {
	ID     string `json:"id"`
	Number int32  `json:"number"`
	// Time is when the first rows were added, in Unix milliseconds.
	Time int64  `json:"time"`
	Name string `json:"name,omitempty"`
	Raw  bool   `json:"raw,omitempty"`
	// Added counts the rows, apart from those that a later import has replaced.
	Added int64 `json:"added"`
	// Period has the times of the rows.
	Period Period `json:"period"`
	// Shared says that another import has skipped some of its own rows, because this import had added them.
	Shared bool `json:"shared,omitempty"`
	// Due, unless it is 0, is when the hub undoes the import if no further request has come, in Unix milliseconds.
	Due int64 `json:"due,omitempty"`
}

// Imports are in ascending order of their numbers.
type Imports []Import

// Of returns the import of a row, or nil.
func (all Imports) Of(r *Row) *Import {
	i, ok := slices.BinarySearchFunc(all, r.ImportNumber(), func(im Import, number int32) int { return cmp.Compare(im.Number, number) })
	if !ok {
		return nil
	}
	return &all[i]
}

// Find returns the import with an ID, or nil.
func (all Imports) Find(id string) *Import {
	if i := slices.IndexFunc(all, func(im Import) bool { return im.ID == id }); i >= 0 {
		return &all[i]
	}
	return nil
}

// Recorded returns when the hub got a row, which needs the columns Time and Partition. The row belongs to the
// device that had the row's key at that time. If the row's import is unknown, the row's own time stands in.
func (all Imports) Recorded(r *Row) int64 {
	if im := all.Of(r); im != nil {
		return im.Time
	}
	return r.Time
}
