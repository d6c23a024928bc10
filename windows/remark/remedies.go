package remark

// Remedies says which settings the advice may name, because the query accepts them.
type Remedies struct {
	Repair bool // the setting repair could be added
	Grace  bool // GRACE and the action accept could be used
	Query  bool // gemello sql can run the query

	Repairing bool // the pipeline has the setting repair

	rule bool // the advice is for an alarm rule
}

// advice returns what helps against a kind of event.
func (r Remedies) advice(k Kind) string {
	w := wordingOf(k)
	delayed := k == Late || k == OutOfOrder || k == Backlog
	switch {
	case r.rule && w.ruleAdvice != "":
		return w.ruleAdvice
	case delayed && r.Repair:
		return w.advice + ", or add the setting repair to correct the rows afterwards"
	case delayed && r.Grace:
		return w.advice + ", or set on_late and on_out_of_order to accept and add GRACE to revise the rows"
	case delayed && r.Query:
		return "this pipeline cannot correct its rows, so run its query with gemello sql --by measured; a longer delay helps only later records"
	case k == Gap && r.Repairing:
		return "if late readings fill the gap, a repair counts the step after all; otherwise " + w.advice
	case k == PastGrace && r.Grace:
		return "add GRACE to the query, or make it longer"
	case k == SkippedCorrection && r.Repair:
		return "add the setting repair to this pipeline, and run gemello pipeline repair for the past"
	}
	return w.advice
}
