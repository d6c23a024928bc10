package sql

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
)

// RepairPlan says how the rows of a pipeline depend on its records. It exists only for scripts whose rows
// can be computed again, window by window, from what the history keeps. It is immutable.
//
// All ranges include both bounds, and are empty if the first bound is the greater. An end is the
// System.Timestamp() of a row.
type RepairPlan struct {
	// Outputs are the queries that write rows. Each has a tumbling or hopping window.
	Outputs []*Query
	// PerDevice says that each row depends on the records of only one device: see [Query.DeviceKey].
	PerDevice bool

	leaves []*Query
}

// RepairPlanOf returns the plan for all queries of a pipeline. The text of an error can follow "the
// pipeline cannot be repaired, because".
func RepairPlanOf(queries []*Query) (*RepairPlan, error) {
	p := &RepairPlan{PerDevice: true, leaves: Leaves(queries)}
	for _, q := range queries {
		if err := cmp.Or(q.checkRepair(), q.checkRepairedJoins()); err != nil {
			return nil, err
		}
		if q.Part() == 0 {
			p.Outputs = append(p.Outputs, q)
			p.PerDevice = p.PerDevice && q.DeviceKey() >= 0
		}
	}
	return p, nil
}

// checkRepair returns an error if the rows of an output cannot be computed again.
func (q *Query) checkRepair() error {
	for _, n := range q.Nodes() {
		if construct := n.unrepairable(); construct != "" {
			advice := ""
			if q.RunsOverThePast() {
				advice = "; to count late readings at their time, run the query with gemello sql --by measured"
			}
			return fmt.Errorf("the query has %s; repairs work only for tumbling and hopping windows%s", construct, advice)
		}
		if n.IsLeaf() && n.FromDevices {
			if err := n.checkStoredFields(); err != nil {
				return err
			}
		}
	}
	switch {
	case q.Window != nil:
		return nil
	case q.FollowsWindow():
		return errors.New("the query uses APPLY after its last window, so a window has several rows for one group; move APPLY into a second pipeline")
	}
	return fmt.Errorf("the query that writes to %s has no tumbling or hopping window", q.Into)
}

// checkRepairedJoins returns an error if the query joins reference data that follows a topic. A repair joins the
// present version, and every record of such a topic would make all past rows outdated.
func (q *Query) checkRepairedJoins() error {
	for _, name := range q.topicReferences {
		if slices.Contains(JoinedReferences([]*Query{q}), strings.ToLower(name)) {
			return fmt.Errorf("the query joins the reference data %s, which follows a topic and so keeps changing; "+
				"upload the data as a file, or put it into tags", name)
		}
	}
	return nil
}

// RunsOverThePast reports whether gemello sql can run the query. That command has no actors, reference data or
// JavaScript functions.
func (q *Query) RunsOverThePast() bool {
	parts := q.Parts()
	callsFunctions := slices.ContainsFunc(parts, func(part *Query) bool { return len(part.UserFunctions()) > 0 })
	return !callsFunctions && len(Actors(parts)) == 0 && len(JoinedReferences(parts)) == 0
}

// unrepairable names the node's operator, unless repairs support that operator.
func (q *Query) unrepairable() string {
	if q.Actor() != nil {
		return "an actor"
	}
	switch q.Operator.(type) {
	case nil, Gather, Deduplicate, Hold:
		return ""
	case *Analytic:
		return "an analytic function, such as LAG"
	case *Match:
		return "MATCH_RECOGNIZE"
	case *Join:
		return "a join of streams"
	}
	return "a " + q.Operator.Name()
}

// checkStoredFields returns an error if a leaf reads a part of the devices' messages that the history lacks.
func (q *Query) checkStoredFields() error {
	const lacks = "the query reads %s, which the history does not store"
	for _, f := range q.fields {
		switch f.builtin {
		case builtinHubGeneration:
			return fmt.Errorf(lacks, "IoTHub."+f.text())
		case builtinHub:
			return fmt.Errorf(lacks+"; name the fields that you need, or use payload", "the whole message or IoTHub, and with it the device's generation ID")
		}
	}
	for _, name := range q.metadata {
		folded := strings.ToLower(name)
		unstored := folded == "iothub" || strings.HasSuffix(folded, "generationid") || strings.HasSuffix(folded, "authmethod")
		if unstored && !strings.HasPrefix(folded, "user.") {
			return fmt.Errorf(lacks, "the metadata property "+name)
		}
	}
	return nil
}

// ReadsField reports whether the script reads a member of the devices' messages. The name $time stands for
// the time of measurement.
func (p *RepairPlan) ReadsField(name string) bool {
	return slices.ContainsFunc(p.leaves, func(leaf *Query) bool { return leaf.FromDevices && leaf.ReadsMember(name) })
}

// CheckEnrichments returns an error like that of [RepairPlanOf] if the script reads one of the hub's
// message enrichments, whose keys are given.
func (p *RepairPlan) CheckEnrichments(keys []string) error {
	for _, leaf := range p.leaves {
		for _, key := range keys {
			reads := func(name string) bool { return syntax.EqualNames(name, "User") || syntax.EqualNames(name, "User."+key) }
			if leaf.ReadsEnrichments() && slices.ContainsFunc(leaf.metadata, reads) {
				return fmt.Errorf("the query reads the message enrichment %s, which the history does not store; read $twin instead", key)
			}
		}
	}
	return nil
}

// Affected returns the ends of the rows that records with some event times can change.
func (p *RepairPlan) Affected(events windows.Span) windows.Span {
	all := windows.Between(windows.MaxTick, windows.MinTick) // empty, and never due if a ledger stores it
	for _, q := range p.Outputs {
		all = all.Join(q.Affected(events))
	}
	return all
}

// Needs returns the event times of the records on which the rows with some ends depend.
func (p *RepairPlan) Needs(ends windows.Span) (all windows.Span) {
	for _, q := range p.Outputs {
		all = all.Join(q.neededFor(ends))
	}
	return all
}

// NextEnd returns the first end after t that a row can have. That is t+1 if an output groups the records
// of a source by System.Timestamp().
func (p *RepairPlan) NextEnd(t windows.Tick) windows.Tick {
	next := windows.MaxTick
	for _, q := range p.Outputs {
		next = min(next, q.Grid().EndFrom(t+1))
	}
	return next
}

// Reach returns how much older than its end the records of a row can be.
func (p *RepairPlan) Reach() (longest windows.Tick) {
	for _, q := range p.Outputs {
		for _, part := range q.Parts() {
			longest = max(longest, part.Lookback()+part.Within())
		}
	}
	return longest
}

// Device returns the only device whose rows the record in the env of a leaf can change, or "" if the record
// can change any row. The text refers to the record.
func (p *RepairPlan) Device(env *Env) string {
	// A member that differs from the record's key may have had another value in the row that the record replaces.
	if id := env.Device(); p.PerDevice && (env.query.messages || id == string(env.envelope.Key)) {
		return id
	}
	return ""
}
