package cases

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/actor"
)

// finalState takes the place of an output's name in a Difference. No topic has a name with a space.
const finalState = "the final state"

// loadState reads the starting state, whose entries are the lines of "gemello pipeline state --json".
func (c *Case) loadState() ([]actor.View, error) {
	if c.State == nil {
		return nil, nil
	}
	read, err := c.State.read(false)
	if err != nil {
		return nil, fmt.Errorf("cannot read the starting state: %w", err)
	}
	views := make([]actor.View, len(read.texts))
	for i, text := range read.texts {
		d := json.NewDecoder(bytes.NewReader(text))
		d.DisallowUnknownFields()
		if d.Decode(&views[i]) != nil || views[i].Key == nil {
			return nil, fmt.Errorf("state: %s: %.80s is not an entry such as {key: d1, state: {n: 1}, timers: {idle: 2024-03-04T10:00:00Z}}",
				c.State.place(read.lines[i]), text)
		}
	}
	return views, nil
}

// compareState compares the keys that the actors have at the end with the expected keys. The members
// actor and timers count only if some expected entry has them.
func (o *Outcome) compareState(opt Options) error {
	if queries, err := pipelines.Compile(&o.Case.Definition, true); err == nil && len(sql.Actors(queries)) == 0 {
		return errors.New("expect_state: the query has no actor, so it has no state to compare; remove the key")
	}
	views, err := o.Result.State()
	got := make([][]byte, len(views))
	for i := 0; i < len(views) && err == nil; i++ {
		got[i], err = json.Marshal(&views[i])
	}
	if err != nil {
		return fmt.Errorf("cannot read the final state: %w", err)
	}
	e := &Expectation{Output: finalState, Content: *o.Case.ExpectState}
	want, _ := e.rows() // compareRows reports the error
	for _, member := range []string{"actor", "timers"} {
		if !slices.ContainsFunc(want, func(row []byte) bool { return hasMember(row, member) }) {
			e.Ignore = append(e.Ignore, member)
		}
	}
	return o.compareRows(e, got, opt)
}

func hasMember(row []byte, name string) bool {
	var members map[string]json.RawMessage
	return json.Unmarshal(row, &members) == nil && members[name] != nil
}

// printLogs prints what the actors have passed to console.log.
func (o *Outcome) printLogs(b *bytes.Buffer) {
	if o.Result == nil || len(o.Result.Logs) == 0 {
		return
	}
	fmt.Fprintf(b, "console.log: %s\n", o.Case)
	for _, line := range o.Result.Logs {
		fmt.Fprintf(b, "  %s %s %s: %s\n", line.Time, line.Actor, line.Key, line.Text)
	}
}
