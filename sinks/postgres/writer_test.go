package postgres

import (
	"errors"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/gemello/gemello/sinks"
	"github.com/gemello/gemello/sinks/sinktest"
)

func TestTheSinkPassesTheSuite(t *testing.T) {
	newRig(t)
	sinktest.Run(t, sinktest.Kind{ExactlyOnce: true, New: func(t *testing.T, _ sinktest.Env) sinktest.Destination {
		r := newRig(t, "CREATE TABLE t (id serial, n int)")
		return sinktest.Destination{
			Sink:   func() sinks.Sink { return r.sink() },
			BadRow: []byte(`{"n":"many"}`),
			Delivered: func() (numbers []int) {
				for text := range strings.FieldsSeq(r.sql("SELECT coalesce(string_agg(n::text, ' ' ORDER BY id), '') FROM t")) {
					n, _ := strconv.Atoi(text)
					numbers = append(numbers, n)
				}
				return numbers
			},
			Outage: func() func() {
				r.sql("REVOKE INSERT ON t FROM " + r.user)
				return func() { r.sql("GRANT INSERT ON t TO " + r.user) }
			},
		}
	}})
}

func TestOnlyOneOfTwoWritersAdvances(t *testing.T) {
	r := newRig(t)
	old, successor := r.open(r.sink(), 0), r.open(r.sink(), 0)
	if _, found := successor.Resume(); found {
		t.Error("a new partition has a position")
	}
	successor.write(`{"n":1}`, `{"n":2}`)
	if err := old.try(`{"n":1}`); !errors.Is(err, errOvertaken) {
		t.Errorf("the old writer got %v", err)
	}
	if offset, found := r.open(r.sink(), 0).Resume(); offset != 2 || !found {
		t.Errorf("the position is %d, %t", offset, found)
	}
	r.expect("SELECT n FROM t", "1; 2")
	r.expect("SELECT hub_id, sink, sink_id, table_name, topic_id, partition, topic, next_offset, row_count FROM gemello_sink_positions",
		"hub|it's|first|t|01000000-0000-0000-0000-000000000000|0|t|2|2")

	for name, change := range map[string]func(*sinks.Partition){
		"hub":       func(p *sinks.Partition) { p.HubID = "other" },
		"sink":      func(p *sinks.Partition) { p.Sink = "other" },
		"topic":     func(p *sinks.Partition) { p.TopicID[0]++ },
		"partition": func(p *sinks.Partition) { p.Number++ },
	} {
		p := r.partition(0)
		change(&p)
		w, err := old.sink.Open(t.Context(), p)
		if err != nil {
			t.Fatal(err)
		}
		if _, found := w.(sinks.Resumer).Resume(); found {
			t.Errorf("another %s has the same position", name)
		}
	}
}

func TestAWriterThatIsFrozenInACopyDoesNotBlockItsSuccessor(t *testing.T) {
	r := newRig(t, "CREATE TABLE t (n int PRIMARY KEY)")
	frozen := r.open(r.sink(), 0)
	data, rest := io.Pipe()
	outcome := make(chan error)
	go func() {
		outcome <- frozen.sink.pool.use(t.Context(), func(c *conn) error {
			defer data.Close()
			if err := frozen.position.advance(t.Context(), c, noOffset, 1, 1); err != nil {
				return err
			}
			if set, err := c.holds(t.Context(), "", "current_setting('idle_in_transaction_session_timeout') <> '0'"); !set {
				t.Errorf("an idle transaction has no timeout: %v", err)
			}
			if _, err := c.CopyFrom(t.Context(), data, "COPY t FROM STDIN"); err != nil {
				return err
			}
			return c.run(t.Context(), "COMMIT")
		})
	}()
	if _, err := io.WriteString(rest, "1\n"); err != nil {
		t.Fatal(<-outcome)
	}
	r.open(r.sink(), 0).write(`{"n":1}`, `{"n":2}`)
	rest.Close()
	if err := <-outcome; err == nil || isRefusal(err) {
		t.Errorf("the frozen writer got %v", err)
	}
	r.expect("SELECT n FROM t", "1; 2")
}

func TestANewSinkContinuesOnlyIfTheTableStillHasItsRows(t *testing.T) {
	r := newRig(t)
	old := r.open(r.sink(), 1)
	old.write(`{"n":1}`)
	r.sinkID = "second"
	s := r.sink()
	r.open(s, 0)
	if offset, _ := r.open(s, 1).Resume(); offset != 1 {
		t.Errorf("the new sink starts at %d", offset)
	}
	r.expectWarning(s, "rows from an earlier sink")
	if err := old.try(`{"n":2}`); !errors.Is(err, errOvertaken) {
		t.Errorf("the old sink got %v", err)
	}
	r.sql("TRUNCATE t")
	r.sinkID = "third"
	r.open(s, 0).write(`{"n":0}`)
	if _, found := r.open(s, 1).Resume(); found {
		t.Error("the sink continues although the table was emptied")
	}
}

func TestTheSinkWaitsAndSaysWhy(t *testing.T) {
	r := newRig(t)
	s := r.sink()
	r.open(s, 0).write(`{"n":0}`)
	sql := func(text string) func() { return func() { r.sql(strings.ReplaceAll(text, "$user", r.user)) } }
	cases := []struct {
		begin, end func()
		want       string
	}{
		{sql("ALTER USER $user PASSWORD 'new'"), sql("ALTER USER $user PASSWORD '" + password + "'"), "password authentication failed"},
		{sql("ALTER USER $user SET default_transaction_read_only = on"), sql("ALTER USER $user RESET ALL"), "read-only"},
		{sql("REVOKE INSERT ON t FROM $user"), sql("GRANT INSERT ON t TO $user"), "permission denied for table t"},
		{sql("ALTER TABLE t RENAME TO away"), sql("ALTER TABLE away RENAME TO t"), "no longer exists"},
		{server.Crash, func() {
			if err := server.Start(t.Context()); err != nil {
				t.Fatal(err)
			}
		}, "connection refused"},
	}
	for _, c := range cases {
		w := r.open(s, 0)
		s.pool.close() // the settings of a user apply to new connections
		c.begin()
		r.expectError(w.try(`{"n":1}`), false, c.want)
		if c.want != "no longer exists" {
			r.expectError(s.Check(t.Context()), false, c.want)
		}
		c.end()
		r.open(s, 0).write(`{"n":1}`)
	}
	r.expect("SELECT sum(n), (SELECT next_offset - 1 FROM gemello_sink_positions) FROM t", fmt.Sprintf("%d|%[1]d", len(cases)))
}

func TestAUserNeedsOnlyThePrivilegesThatTheManualLists(t *testing.T) {
	r := newRig(t)
	r.def.Table = "nowhere.t"
	r.expectError(r.sink().Check(t.Context()), false, `schema "nowhere" does not exist`)
	r.def.Table = ""
	r.sql(fmt.Sprintf("ALTER SCHEMA %s OWNER TO postgres; GRANT USAGE ON SCHEMA %[1]s TO %[1]s", r.user))
	s := r.sink()
	r.expectError(s.Check(t.Context()), false, "may not create table")
	page, err := os.ReadFile("../../docs/reference/sink-postgres.md")
	create := "CREATE TABLE " + positionsTable + " " + positionsColumns
	if err != nil || !strings.Contains(string(page), create) {
		t.Errorf("the manual lacks %s (%v)", create, err)
	}
	r.sql(create + "; GRANT SELECT, INSERT, UPDATE ON gemello_sink_positions TO " + r.user)
	r.expectError(s.Check(t.Context()), false, "does not exist, and the sink's user may not create it")
	r.sql("CREATE TABLE t (n int); GRANT INSERT ON t TO " + r.user)
	if err := s.Check(t.Context()); err != nil {
		t.Error(err)
	}
	r.open(s, 0).write(`{"n":1}`)
}
