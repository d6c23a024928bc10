package panels

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/persistence/history"
)

// presentState sums up what the rows of a device query say about their latest values.
type presentState struct {
	query        *query.Query
	rows         int
	oldest       time.Time // of the values in the first row
	unfit, stale []uint64  // by column: the values that went into its aggregates
}

func newPresentState(q *query.Query) *presentState {
	return &presentState{query: q, unfit: make([]uint64, len(q.Items)), stale: make([]uint64, len(q.Items))}
}

func (p *presentState) add(row []byte) {
	p.rows++
	if p.rows > 1 && !p.query.Aggregates() {
		return
	}
	_, text := query.CutPresent(row)
	var states map[string]json.RawMessage
	if json.Unmarshal(text, &states) != nil {
		return
	}
	for i, item := range p.query.Items {
		var t query.Tally // the state of a single value has the same member for its time
		if names, _ := item.LatestNames(); len(names) == 0 || json.Unmarshal(states[item.Name], &t) != nil {
			continue
		}
		p.unfit[i] += t.Unfit
		p.stale[i] += t.Stale
		if t.Time == nil || p.rows > 1 {
			continue
		}
		if at, err := time.Parse(time.RFC3339, *t.Time); err == nil && (p.oldest.IsZero() || at.Before(p.oldest)) {
			p.oldest = at
		}
	}
}

func (p *presentState) notes() notes {
	n := notes{Received: p.oldest}
	for i, item := range p.query.Items {
		names, _ := item.LatestNames()
		warn := func(code, format string, devices uint64) {
			w := warning.Coded{Code: code, Message: fmt.Sprintf(format, query.LatestPath(names), devices)}
			if devices > 0 && !slices.Contains(n.Warnings, w) { // several columns can read one field
				n.warn(w)
			}
		}
		warn(history.UnfitValues, "the newest reading of %s is unfit for %d of the devices, so the result uses their last good values", p.unfit[i])
		warn(history.StaleValues, "the value of %s is stale for %d of the devices", p.stale[i])
	}
	return n
}
