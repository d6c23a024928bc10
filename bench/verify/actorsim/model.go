package actorsim

import "fmt"

// CodeWithoutBeats returns the actor of this test for a hub in virtual time. The actor counts its messages and
// sets a timer for each, but has no beat, which would fire millions of times while a month passes.
// Each edit gives another text.
func CodeWithoutBeats(edit int) string { return fmt.Sprintf(code, edit, false) }

// Check compares the rows of one actor of [CodeWithoutBeats] with the IDs of its messages. It must be called when
// the actor's timers are over, and returns the differences as sentences.
func Check(pipeline, owner string, inputs []string, rows []Row) []string {
	l := &ledger{name: pipeline, verdict: &Verdict{}, accounts: map[string]*account{}, noBeats: true}
	for _, id := range inputs {
		l.expect(owner, id)
	}

	for _, r := range rows {
		r.Site = r.Owner // no further actor reads the row
		l.add(&r)
	}

	l.check()
	return l.verdict.Findings
}
