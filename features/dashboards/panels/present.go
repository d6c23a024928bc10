package panels

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/device/query"
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/persistence/history"
)

// presentState sums up what the rows of a device query say about their latest values.
type presentState struct {
	query        *query.Query
	rows         int
	oldest       time.Time   // of the values in the first row
	unfit, stale []uint64    // by column: the values that went into its aggregates
	undecided    query.Tally // see [query.Page.Undecided]
}

func newPresentState(q *query.Query) *presentState {
	return &presentState{query: q, unfit: make([]uint64, len(q.Items)), stale: make([]uint64, len(q.Items))}
}

func (p *presentState) addPage(page *query.Page) {
	if page.Undecided.IsDoubtful() {
		p.undecided = page.Undecided
	}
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
		names, _ := item.LatestNames()
		hasNoState := item.Aggregate == query.NoAggregate && len(names) == 0
		if hasNoState || json.Unmarshal(states[item.Name], &t) != nil {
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
	var ofCondition []string
	if p.undecided.IsDoubtful() {
		ofCondition = p.query.ConditionFields()
		n.warnOfValues(ofCondition, p.undecided.Unfit, p.undecided.Stale)
	}

	for i, item := range p.query.Items {
		// An aggregate also depends on the values that decide which devices are in its group.
		var fields []string
		if item.Aggregate != query.NoAggregate {
			fields = withField(slices.Clone(ofCondition), query.Item{Path: p.query.GroupBy})
		}

		isOnlyCondition := item.Aggregate == query.Count && len(fields) == len(ofCondition)
		if !isOnlyCondition || !p.undecided.IsDoubtful() {
			n.warnOfValues(withField(fields, item), p.unfit[i], p.stale[i])
		}
	}
	return n
}

// withField adds the latest value that a column reads, if there is one.
func withField(fields []string, column query.Item) []string {
	if names, _ := column.LatestNames(); len(names) > 0 && !slices.Contains(fields, query.LatestPath(names)) {
		return append(fields, query.LatestPath(names))
	}
	return fields
}

// warnOfValues says for how many devices one of some fields is unfit or stale.
func (n *notes) warnOfValues(fields []string, unfit, stale uint64) {
	warn := func(code, format string, devices uint64) {
		w := warning.Coded{Code: code, Message: fmt.Sprintf(format, strings.Join(fields, " or "), devices)}
		if devices > 0 && !slices.Contains(n.Warnings, w) { // several columns can read one field
			n.warn(w)
		}
	}

	warn(history.UnfitValues, "the newest reading of %s is unfit for %d of the devices, so the result uses their last good values", unfit)
	warn(history.StaleValues, "the value of %s is stale for %d of the devices", stale)
}
