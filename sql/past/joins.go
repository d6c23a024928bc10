package past

import (
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/relation"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/remark"
)

// trialBytes is what a join of two sources holds of one side before it looks whether the other side is smaller.
const trialBytes = 8 << 20

// hold returns a join with the rows of its smaller input. The caller must call release, even after an error.
//
// A join can run while a shortcut above it has its rows: as the fallback, or in the trial of a later join. So only
// the caller that has made a join hold its rows frees them.
func (s *stagedRun) hold(stage *sql.Stage, a allowance) (join *relation.Join, release func(), err error) {
	if join, isHeld := s.lookups[stage.Join.Lookup].(*relation.Join); isHeld {
		return join, func() {}, nil
	}

	join, err = s.load(stage, a)
	return join, func() { s.release(stage) }, err
}

// load runs the smaller input of a join.
//
// No statistics can tell how many rows pass an arbitrary filter. So the join begins with the plan's guess, and tries
// the other side if the guess turns out large. That is safe because a join emits nothing while it takes held rows.
func (s *stagedRun) load(stage *sql.Stage, a allowance) (join *relation.Join, err error) {
	plan := stage.Join
	env := plan.Condition.NewEnv()
	env.Subqueries, env.Remarks = s.lookups, func(e remark.Event) { s.rejects.remarks.Add(&e) }
	limits := []int64{all}
	if plan.BothLarge {
		limits = []int64{trialBytes, all}
	}
	rejected := s.stats.BadRecords
	for _, limit := range limits {
		for _, side := range [...]int{plan.Held, 1 - plan.Held} {
			join = relation.NewJoin(stage, side, limit, env, s.host(nil))
			s.lookups[plan.Lookup], s.stats.BadRecords = join, rejected
			s.anyOrder[stage.Inputs[side]] = plan.BothLarge || side != plan.Held
			err = s.rows(stage.Inputs[side], a, join.Hold)
			delete(s.anyOrder, stage.Inputs[side])
			if !join.IsFull(err) {
				return join, err
			}
			s.release(stage)
		}
	}
	return nil, err
}

// release frees the held rows of a join, if it has any.
func (s *stagedRun) release(stage *sql.Stage) {
	if join, ok := s.lookups[stage.Join.Lookup].(*relation.Join); ok {
		join.Release()
		s.lookups[stage.Join.Lookup] = nil
	}
}

func (s *stagedRun) join(stage *sql.Stage, a allowance, emit relation.Emit) error {
	join, release, err := s.hold(stage, a)
	defer release()
	if err != nil {
		return err
	}
	join.EmitTo(emit)
	if e := s.o.explanation; e != nil {
		join.EmitTo(func(row []windows.Value) error {
			e.joined[stage]++
			return emit(row)
		})
	}
	if err := s.rows(stage.Inputs[1-join.Held()], a, join.Probe); err != nil {
		return err
	}
	return join.Finish()
}

// tryShortcut runs a stage that has a shortcut. If the shortcut does not apply, the joins use the rows that
// they already hold.
func (s *stagedRun) tryShortcut(stage *sql.Stage, a allowance, o Options) (Stats, error) {
	for _, joining := range stage.Shortcut.Joins {
		join, release, err := s.hold(joining, a)
		defer release()
		if err != nil {
			return Stats{}, err
		}
		if join.Held() != joining.Join.Held || !join.HasUniqueKeys() {
			return s.runQueries(stage, a, o)
		}
	}
	return s.runQueries(stage.Shortcut.Stage, a, o)
}
