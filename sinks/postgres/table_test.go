package postgres

import (
	"fmt"
	"strings"
	"testing"

	"golang.org/x/sync/errgroup"

	"github.com/gemello/gemello/sinks/rows"
)

func TestACreatedTableHasTheTypesOfTheUserTheQueryAndTheValues(t *testing.T) {
	r := newRig(t)
	r.declared = []rows.Column{{Name: "deviceId"}, {Name: "n", Type: rows.Bigint}, {Name: "at", Type: rows.Timestamp}, {Name: "level"}}
	r.def.Columns = "LEVEL:bigint"
	s := r.sink()
	if err := s.Check(t.Context()); err != nil {
		t.Fatal(err)
	}
	r.expect("SELECT count(*) FROM pg_tables WHERE schemaname = current_schema()", "0")
	w := r.open(s, 0)
	w.write(`{"deviceId":"é\t\\.\n","n":3,"at":"2024-01-01T12:00:00+02:00","level":2.0,"avg":20,"later":null,"ok":true,"tags":{"a":["\n"]}}`)
	w.write(`{"DEVICEID":"","avg":0.1,"later":"x","id":9007199254740993}`, `{}`)
	r.expect(columnsOfT, "deviceId|text; n|bigint; at|timestamp with time zone; level|bigint; avg|double precision; ok|boolean; tags|jsonb; later|text; id|bigint")
	r.expect("SELECT * FROM t", "é\t\\.\n|3|2024-01-01 10:00:00+00|2|20|t|{\"a\": [\"\\n\"]}|NULL|NULL; "+
		"|NULL|NULL|NULL|0.1|NULL|NULL|x|9007199254740993; "+strings.Repeat("NULL|", 8)+"NULL")

	for row, want := range map[string]string{
		`{"avg":"warm"}`:           `invalid input syntax for type double precision: "warm", in column "avg"`,
		`{"avg":"20"}`:             "without converting",
		`{"avg":9007199254740993}`: "without converting",
		`{"avg":1e999}`:            "out of range",
		`{"n":1.5}`:                "invalid input syntax for type bigint",
		`{"later":20}`:             "without converting",
		`{"ok":1}`:                 "without converting",
		`{"at":"now"}`:             "without converting",
		`{"later":"a\u0000b"}`:     "0x00",
		`{"tags":["\u0000"]}`:      "unsupported Unicode escape",
		`[1]`:                      "not a JSON object",
	} {
		r.expectError(w.try(`{"n":1}`, row), true, want)
	}
	r.expect("SELECT count(*), (SELECT next_offset FROM gemello_sink_positions) FROM t", "3|3")
}

func TestAnyMemberNameIsStored(t *testing.T) {
	r := newRig(t)
	r.def.Table = r.user + `.t"; DROP TABLE 'x\`
	long := strings.Repeat("é", 32)
	w := r.open(r.sink(), 0)
	w.write(`{}`)
	w.write(`{"a\"; --":1,"":2,"` + long + `":3,"v":4,"V":5,"v":6,"xmin":7,"_other":8,"_rev":9}`)
	w.write(`{"V":1,"v":2,"XMIN":3}`)
	r.sql(`ALTER TABLE "t""; DROP TABLE 'x\" RENAME TO t`)
	r.expect(columnsOfT, `a"; --|double precision; v|double precision; xmin_|double precision; _other|jsonb`)
	r.expect("SELECT * FROM t", `NULL|NULL|NULL|NULL; 1|6|7|{"": 2, "V": 5, "_rev": 9, "_other": 8, "`+long+`": 3}; NULL|2|3|{"V": 1}`)
}

func TestManyWritersAndNamesMakeFewColumnsAndLoseNothing(t *testing.T) {
	r := newRig(t)
	r.declared = []rows.Column{{Name: "declared"}}
	var g errgroup.Group
	for partition := range 4 {
		s := r.sink()
		g.Go(func() error {
			opened, err := s.Open(t.Context(), r.partition(partition))
			for batch := 0; batch < 5 && err == nil; batch++ {
				var values []string
				for i := range 500 {
					values = append(values, fmt.Sprintf(`{"m%d_%d_%d":1}`, partition, batch, i))
				}
				for range 10 { // on a busy machine, the other writers may hold a lock for too long
					if err = (testWriter{opened.(*writer), r}).try(values...); err == nil || !strings.Contains(err.Error(), codeLockTimeout) {
						break
					}
				}
			}
			return err
		})
	}
	if err := g.Wait(); err != nil {
		t.Fatal(err)
	}
	r.expect("SELECT count(*), count(_other) FROM t", fmt.Sprint("10000|", 10000-rows.MaxColumns))
	r.open(r.sink(), 0).write(`{"declared":1}`)
	r.expect("SELECT count(*) FROM ("+columnsOfT+") c", fmt.Sprint(rows.MaxColumns+2))
}

func TestAnExistingTableIsUsedAsItIs(t *testing.T) {
	r := newRig(t, "CREATE TYPE mood AS ENUM ('ok')", "CREATE DOMAIN small AS int DEFAULT 7 CHECK (VALUE < 10)",
		`CREATE TABLE t (id int GENERATED ALWAYS AS IDENTITY, deviceid varchar(4), price numeric(5,2), exact numeric, at timestamp,
			m mood, list text[], docs jsonb[], s small, site text DEFAULT 'here', twice int GENERATED ALWAYS AS (s * 2) STORED)`)
	s := r.sink()
	w := r.open(s, 0)
	w.write(`{"deviceId":12,"price":"1.239","exact":0.12345678901234567890123,"at":"2024-01-01T12:00:00+02:00","m":"ok","list":[["a\"\\",null],[1,"NULL"]],"docs":[[1],"x"],"s":2e0,"id":99,"twice":0,"unknown":1}`,
		`{"site":null}`, `{"SITE":"there"}`)
	r.expect("SELECT * FROM t", `1|12|1.24|0.12345678901234567890123|2024-01-01 10:00:00|ok|{{"a\"\\",NULL},{1,"NULL"}}|{[1],"\"x\""}|2|here|4; `+
		"2|NULL|NULL|NULL|NULL|NULL|NULL|NULL|7|NULL|14; 3|NULL|NULL|NULL|NULL|NULL|NULL|NULL|7|there|14")
	r.expectWarning(s, `member "unknown" is not stored`)
	r.expectWarning(s, `member "twice" is not stored`)
	r.expectWarning(s, "has type numeric(5,2), so PostgreSQL rounds")
	r.expectError(w.try(`{"unknown":1}`), true, "no member of the row matches")
	r.expectError(w.try(`{"at":20240101}`), true, "without converting")

	// Rows that alternate between a value and the default go through the staging table.
	r.sql("TRUNCATE t; ALTER TABLE t ADD unknown int")
	var values []string
	for i := range 2 * maxCopies {
		values = append(values, fmt.Sprintf(`{"unknown":%d}`, i), fmt.Sprintf(`{"unknown":%d,"s":1}`, i))
	}
	r.expectError(w.try(append(values, `{"deviceId":"too long"}`)...), true, "value too long")
	r.expectError(w.try(append(values, `{"s":10}`)...), true, "violates check constraint")
	w.write(values...)
	if got := strings.Join(s.Warnings(), "\n"); strings.Contains(got, `"unknown"`) {
		t.Errorf("the member has a column now, but the warnings are:\n%s", got)
	}
	r.expect("SELECT count(*), string_agg(s::text, '' ORDER BY id) FROM t", fmt.Sprint(4*maxCopies, "|", strings.Repeat("71", 2*maxCopies)))
}

func TestConstraintsTriggersAndPoliciesRefuseRows(t *testing.T) {
	r := newRig(t, "CREATE TABLE t (n int NOT NULL CHECK (n <> 1) UNIQUE DEFERRABLE INITIALLY DEFERRED, q tsquery)",
		`CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
			IF NEW.n = 2 THEN RAISE 'not two'; END IF;
			IF NEW.n = 3 THEN RAISE 'not three' USING ERRCODE = 'ZZ001'; END IF;
			IF NEW.n = 4 THEN RAISE 'no space' USING ERRCODE = 'disk_full'; END IF;
			RETURN NEW; END $$`,
		"CREATE TRIGGER f BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION f()", "CREATE VIEW v AS SELECT n FROM t")
	w := r.open(r.sink(), 0)
	for row, want := range map[string]string{
		`{"n":null}`: "not-null", `{"n":1}`: "check constraint", `{"n":0}`: "duplicate key", `{"n":2}`: "not two",
		`{"n":3}`: "not three", `{"n":9,"q":"a &"}`: "tsquery",
	} {
		r.expectError(w.try(`{"n":0}`, row), true, want)
	}
	r.expectError(w.try(`{"n":4}`), false, "free disk space")
	r.sql("ALTER TABLE t ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY; CREATE POLICY p ON t USING (n <> 5)")
	r.expectError(w.try(`{"n":5}`), true, "row-level security")
	w.write(`{"n":6}`)
	r.def.Table = "v"
	r.open(r.sink(), 0).write(`{"n":7}`)
	r.expect("SELECT n FROM t", "6; 7")
}

func TestAKeyKeepsTheLatestRevisionOfEachRow(t *testing.T) {
	r := newRig(t)
	r.def.Key = []string{"K", "w"}
	s := r.sink()
	w := r.open(s, 0)
	r.expectError(w.try(`{"k":null,"w":1}`), true, `no value for the key column "K"`)
	w.write(`{"k":"a","w":1,"v":1,"x":1}`, `{"k":"b","w":1,"v":2}`, `{"k":"b","w":1.0,"v":3}`)
	r.expect("SELECT * FROM t ORDER BY k", "a|1|1|1; b|1|3|NULL")
	w.write(`2 {"k":"a","w":1,"v":4}`, `1 {"k":"a","w":1,"v":5}`, `{"k":"b","w":1,"v":6,"_rev":99}`)
	w.write(`1 {"k":"a","w":1,"v":7}`, `{"k":"a","w":1,"v":8}`, `1 {"k":"b","w":1,"v":9}`)
	r.expect("SELECT k, v, x, _rev FROM t ORDER BY k", "a|4|NULL|2; b|9|NULL|1")
	r.expectError(w.try(`{"k":"a"}`), true, `no value for the key column "w"`)
	if err := s.Check(t.Context()); err != nil {
		t.Error(err)
	}
}

func TestAnUpsertKeepsTheOtherColumnsOfAnExistingTable(t *testing.T) {
	r := newRig(t, "CREATE TABLE t (id serial, k int, v int, note text)", "INSERT INTO t VALUES (0, 1, 1, 'mine')")
	r.def.Key = []string{"k"}
	s := r.sink()
	w := r.open(s, 0)
	r.expectError(s.Check(t.Context()), false, `CREATE UNIQUE INDEX ON "`+r.user+`"."t" ("k")`)
	r.expectError(w.try(`{"k":1}`), false, "no unique index")
	r.sql("CREATE UNIQUE INDEX ON t (k)")
	w.write(`{"k":1,"v":2}`, `{"k":2,"note":"new"}`, `{"k":2,"v":3}`, `{"k":2}`, `{"k":1,"v":null}`)
	r.expect("SELECT * FROM t ORDER BY k", "0|1|NULL|mine; 2|2|3|new")
	r.sql("ALTER TABLE t RENAME k TO other")
	r.expectError(w.try(`{"k":1,"v":1}`), false, `no writable column "k"`)
}
