//go:build lives

package lives

import (
	"slices"
	"time"
)

// undoImport removes the readings of the newest import.
type undoImport struct{}

func (undoImport) pick(d *dice) []action {
	return append(append(d.sometimes(2, importReadings{}), d.sometimes(2, wait{})...), undoImport{})
}

func (undoImport) do(l *life) {
	id := l.undoableImport()
	if id == "" {
		return
	}

	l.endTrouble()
	l.run(gemello("history", "imports", "undo", id))
	l.model.Undo(id, time.Now())
}

// undoableImport returns the ID of the newest import, or "" if the owner cannot undo it.
func (l *life) undoableImport() string {
	for _, r := range slices.Backward(l.model.Readings) {
		if r.Import == "" {
			continue
		}
		if !r.Exists() || time.Now().After(l.model.ExpiresAt(r)) || !l.mayEdit() {
			return ""
		}
		return r.Import
	}
	return ""
}
