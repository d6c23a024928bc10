package pastquery

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgtype"

	"github.com/gemello/gemello/features/history/rowfile"
	"github.com/gemello/gemello/features/history/shred"
	"github.com/gemello/gemello/features/postgres/values"
	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/past"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/timezone"
)

// typedFields are the fields of a [typedTable], with the JSON of values that fit their type and of misfits.
var typedFields = []struct {
	name          string
	kind          syntax.Type
	fits, misfits string
}{
	{"t", syntax.TypeDouble, `21|-3.25|0|7.5|40|18.0|2.5|"21.5"|"7"|3`, `"n/a"|true|{"v":1}`},
	{"rssi", syntax.TypeDouble, `-70|-81.5|"-64"|3`, `"weak"|[1]`}, // which the table does not list
	{"serial", syntax.TypeBigint, `8000000000000000001|8000000000000000002|-9007199254740993|7|"12"`, `1.5|"none"`},
	{"fw", syntax.TypeText, `"1.1"|"1.10"|"9.5"|"100.25"|"beta"|7|true|"2025-10-25T08:00:00Z"|"2025-10-25T09:00:00+02:00"`, `null`},
	{"door", syntax.TypeBoolean, `true|false|true|false|"true"|0`, `"ajar"|5`},
	{"due", syntax.TypeDate, `"2025-10-25"|"2025-11-02"|"2024-02-29"|"2025-01-31"`, `"never"|20251025`},
	{"read_at", syntax.TypeLocalTimestamp, `"2025-10-25 08:00:00"|"2025-11-02T01:30:00"|"2025-03-09 02:30:00.25"|"2025-10-26"`, `"2025-02-30"|false`},
	{"seen", syntax.TypeTimestamp, `"2025-10-25T08:00:00Z"|"2025-11-01T23:15:00.5-04:00"|"2025-10-26 02:30:00"|"2025-08-31T22:00:00+05:30"`, `""|1700000000`},
}

// typedTable is messy readings as files with columns, and as the statements that load them into PostgreSQL with
// NULL for each misfit.
type typedTable struct {
	files files
	load  string
}

func newTypedTable(t *testing.T, random *rand.Rand) *typedTable {
	table := &typedTable{load: "DROP TABLE IF EXISTS devices; CREATE TABLE devices (time timestamptz, deviceId text"}
	for _, f := range typedFields {
		table.load += fmt.Sprintf(", %s %s", f.name, f.kind)
	}
	table.load = strings.ReplaceAll(table.load, " text", ` text COLLATE "C"`) + ");"
	var buffers [2]rowfile.Buffer
	at := time.Date(2025, 10, 1, 0, 0, 0, 0, time.UTC) // the clocks go back within the readings
	for i := range 120 {
		at = at.Add(time.Duration(1+random.IntN(240_000)) * 250 * time.Millisecond)
		device := fmt.Sprint("d", random.IntN(4))
		var members []string
		table.load += fmt.Sprintf("INSERT INTO devices VALUES ('%s', '%s'", at.Format(time.RFC3339Nano), device)
		for _, f := range typedFields {
			value, literal := pickFrom(random, f.misfits+"|null|"), "NULL"
			if random.IntN(8) > 0 {
				value = pickFrom(random, f.fits)
				literal = "'" + strings.Trim(value, `"`) + "'"
			}
			if value != "" {
				members = append(members, fmt.Sprintf("%q:%s", f.name, value))
			}
			table.load += ", " + literal
		}
		table.load += ");"
		buffers[i/60].Add(&history.Row{Key: []byte(device), Time: at.UnixMilli(), Offset: int64(i), Body: []byte("{" + strings.Join(members, ",") + "}")})
	}
	var registry shred.Registry
	for i := range buffers {
		table.files.add(t, &buffers[i], &registry, false)
	}
	return table
}

// pickFrom returns one of some texts that are separated by |.
func pickFrom(random *rand.Rand, texts string) string {
	choices := strings.Split(texts, "|")
	return choices[random.IntN(len(choices))]
}

var oidOfType = map[syntax.Type]uint32{
	syntax.TypeBoolean: pgtype.BoolOID, syntax.TypeInteger: pgtype.Int8OID, syntax.TypeBigint: pgtype.Int8OID, syntax.TypeNumeric: pgtype.Float8OID,
	syntax.TypeDouble: pgtype.Float8OID, syntax.TypeDate: pgtype.DateOID, syntax.TypeLocalTimestamp: pgtype.TimestampOID,
	syntax.TypeTimestamp: pgtype.TimestamptzOID, syntax.TypeTime: pgtype.TimeOID, syntax.TypeInterval: pgtype.IntervalOID,
}

// ask returns the rows of a query in PostgreSQL's dialect as a client of the port sees them, and the notices.
func (table *typedTable) ask(t *testing.T, text, zone string) (rows [][]string, notices []string, err error) {
	q, err := past.Compile(text, past.CompileOptions{Now: time.Now(), Postgres: &sql.Postgres{Zone: zone}, Tables: func(name string) (sql.SourceTable, error) {
		columns := []sql.Column{{Name: "wind.max", Type: syntax.TypeDouble, Path: []string{"wind", "max"}, AlsoFlat: true}}
		for _, f := range typedFields {
			if f.name != "rssi" {
				columns = append(columns, sql.Column{Name: f.name, Type: f.kind})
			}
		}
		return sql.NewSourceTable(name, columns), nil
	}})
	if err != nil {
		return nil, nil, err
	}
	var encoder values.Encoder
	encoder.Zone, _ = timezone.Find(zone)
	o := past.Options{Reader: &table.files, To: math.MaxInt64, Measured: true}
	o.Warn = func(w warning.Coded) { notices = append(notices, w.Message) }
	o.Values = func(row []windows.Value) error {
		cells := slices.Repeat([]string{"NULL"}, len(row))
		for i := range row {
			if row[i].IsNull() {
				continue
			}
			cell, fits := encoder.Append(nil, &row[i], cmp.Or(oidOfType[q.Result[i].Type], pgtype.TextOID), false)
			if !fits {
				return fmt.Errorf("column %d has a value that is not of its type %s", i+1, q.Result[i].Type)
			}
			cells[i] = string(cell)
		}
		rows = append(rows, cells)
		return nil
	}
	_, err = q.Run(t.Context(), o)
	return rows, notices, err
}

func askPostgreSQL(t *testing.T, conn *pgconn.PgConn, text, zone string) (rows [][]string, err error) {
	results, err := conn.Exec(t.Context(), "SET jit = off; SET TIME ZONE '"+zone+"'; "+text).ReadAll()
	if err != nil {
		return nil, err
	}
	for _, row := range results[len(results)-1].Rows {
		cells := slices.Repeat([]string{"NULL"}, len(row))
		for i, cell := range row {
			if cell != nil {
				cells[i] = string(cell)
			}
		}
		rows = append(rows, cells)
	}
	return rows, nil
}

// textDifference describes the first row in which two results differ, or returns "". Fractions may differ in
// their last digits.
func textDifference(got, want [][]string) string {
	same := func(a, b string) bool {
		x, errX := strconv.ParseFloat(a, 64)
		y, errY := strconv.ParseFloat(b, 64)
		return a == b || (errX == nil && errY == nil && (x == 0 || strings.ContainsAny(a+b, ".e")) && math.Abs(x-y) <= 1e-9+1e-12*math.Abs(x))
	}
	for i := range min(len(got), len(want)) {
		if !slices.EqualFunc(got[i], want[i], same) {
			return fmt.Sprintf("row %d is %q, want %q", i+1, got[i], want[i])
		}
	}
	if len(got) != len(want) {
		return fmt.Sprintf("got %d rows, want %d", len(got), len(want))
	}
	return ""
}
