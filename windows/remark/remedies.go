package remark

// Remedies says which settings the advice may name, because the query accepts them.
type Remedies struct {
	Repair bool // the setting repair could be added
	Grace  bool // GRACE and the action accept could be used
	Query  bool // gemello sql can run the query

	Repairing bool // the pipeline has the setting repair
	Devices   bool // it reads only the messages of devices, for which the setting format hardly ever helps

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
	case k == Unreadable && r.Devices:
		return correctDevice
	case k == NoTime && r.Devices:
		return "write TIMESTAMP BY $time, which is the time from the device's type or from an import, or correct the payload"
	case k == Gap && r.Repairing:
		return "if late readings fill the gap, a repair counts the step after all; otherwise " + w.advice
	case k == PastGrace && r.Grace:
		return "add GRACE to the query, or make it longer"
	case k == SkippedCorrection && r.Repair:
		return "add the setting repair to this pipeline, and run gemello pipeline repair for the past"
	}
	return w.advice
}

const correctDevice = "correct the device's payload, or the driver of its type"

// action returns the one step that helps most against a kind, or "" if that does not depend on the query.
func (r Remedies) action(k Kind) string {
	delayed := k == Late || k == OutOfOrder || k == Backlog || k == PastGrace
	switch {
	case delayed && r.Repair:
		return "add the setting repair, which corrects the rows afterwards, or raise delay"
	case k == PastGrace && r.Grace:
		return "add GRACE to the query, or make it longer"
	case delayed && r.Query:
		return "raise delay for later records, and query the past with 'gemello sql --by measured'"
	case delayed:
		return raiseDelay
	case k == Unreadable, k == NoTime:
		return r.advice(k)
	case k == SkippedCorrection && r.Repair:
		return "add the setting repair to this pipeline"
	}
	return ""
}
