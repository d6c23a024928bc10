package postgres

import "testing"

func TestAWithdrawalThatTheTablePreventsIsRefused(t *testing.T) {
	for _, c := range []struct{ obstacle, want, remedy string }{{
		obstacle: `ALTER TABLE t ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;
			CREATE POLICY base ON t USING (true); CREATE POLICY keep ON t AS RESTRICTIVE FOR DELETE USING (false)`,
		want: "prevents its deletion", remedy: "DROP POLICY keep ON t",
	}, {
		obstacle: "CREATE TABLE bills (k text, e int, FOREIGN KEY (k, e) REFERENCES t); INSERT INTO bills VALUES ('a', 24)",
		want:     "a foreign key still refers", remedy: "DELETE FROM bills",
	}} {
		r := newRig(t, "CREATE TABLE t (k text, e int, v int, PRIMARY KEY (k, e))", "INSERT INTO t VALUES ('a', 24, 1)", c.obstacle)
		w := r.open(r.dailySink("k", "e"), 0)
		r.expectError(w.tryVersions("a", "0-24 200+0 null"), true, c.want)
		r.sql(c.remedy)
		w.writeVersions("a", "0-24 200+0 null")
		r.expect("SELECT v FROM t", "")
	}
}
