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

const addGrace = "add GRACE to the query, or make it longer"

// isDelayed reports whether the kind is of records that have come after their time.
func (k Kind) isDelayed() bool { return k == Late || k == OutOfOrder || k == Backlog }

// advice returns what helps against a kind of event.
func (r Remedies) advice(k Kind) string {
	w := wordingOf(k)
	delayed := k.isDelayed()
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
		return "correct the device's payload, or the driver of its type"
	case k == NoTime && r.Devices:
		return "write TIMESTAMP BY $time, which is the time from the device's type or from an import, or correct the payload"
	case k == Gap && r.Repairing:
		return "if late readings fill the gap, a repair counts the step after all; otherwise " + w.advice
	case k == PastGrace && r.Grace:
		return addGrace
	case k == SkippedCorrection && r.Repair:
		return "add the setting repair to this pipeline, and run gemello pipeline repair for the past"
	}
	return w.advice
}

// DriverHelps reports whether a driver or a sensor rule is the remedy for a kind.
func (r Remedies) DriverHelps(k Kind) bool {
	isOfSeries := k == OtherTopic || k == SameTime
	isOfPayload := k == NoTime || k == Unreadable
	return isOfSeries || (isOfPayload && r.Devices)
}

// action returns the one step that helps most against a kind, or "" if that does not depend on the query.
func (r Remedies) action(k Kind) string {
	delayed := k.isDelayed() || k == PastGrace
	switch {
	case delayed && r.Repair:
		return "add the setting repair, which corrects the rows afterwards, or raise delay"
	case k == PastGrace && r.Grace:
		return addGrace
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
