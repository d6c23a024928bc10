package columns

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/history/rowfile"
	"github.com/gemello/gemello/features/history/shred"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/past"
	"github.com/gemello/gemello/sql/syntax"
	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/rowid"
)

// rig is a source with real files. Its Group is the ID of the group's only device.
type rig struct {
	Source
	t        *testing.T
	lister   *Lister
	now      time.Time
	log      []history.Row
	files    []*rowfile.File
	registry shred.Registry
	added    int
	scans    int
	delay    time.Duration // of each scan
	broken   error         // what the scans of files fail with
}

func newRig(t *testing.T, source string) *rig {
	r := &rig{Source: Source{Name: source}, t: t, now: time.Date(2030, 1, 2, 12, 0, 0, 0, time.UTC)}
	r.restart()
	return r
}

func (r *rig) restart() { r.lister = NewLister(func() time.Time { return r.now }) }

func (r *rig) add(key string, times int, bodies ...string) {
	for _, body := range slices.Repeat(bodies, times) {
		r.added++
		r.log = append(r.log, history.Row{Key: []byte(key), Time: r.now.UnixMilli(), Offset: int64(r.added), Body: []byte(body)})
	}
}

// flush moves the log into a file. The files of earlier releases have no columns for fields.
func (r *rig) flush(withColumns bool) {
	var rows rowfile.Buffer
	for i := range r.log {
		rows.Add(&r.log[i])
	}
	var plan shred.Plan
	if withColumns {
		plan.Columns, r.registry = r.registry.Choose(rows.Sample(), nil, shred.Use{})
	}
	var data bytes.Buffer
	summary, err := rows.WriteWith(&data, plan)
	file, invalid := rowfile.Open("file", bytes.NewReader(data.Bytes()), summary)
	if err := errors.Join(err, invalid); err != nil {
		r.t.Fatal(err)
	}
	r.files, r.log = slices.Insert(r.files, 0, file), nil
}

// part is a file, or else the log.
type part struct {
	*rig
	file *rowfile.File
}

func (p part) Info() history.PartInfo { return history.PartInfo{InLog: p.file == nil} }

func (p part) Scan(ctx context.Context, visit func(*history.Batch) error) error {
	p.scans, p.now = p.scans+1, p.now.Add(p.delay)
	if p.file == nil {
		var b history.Batch
		for _, row := range p.log {
			if p.Group == "" || p.Group == string(row.Key) {
				b.Append(&row)
			}
		}
		return visit(&b)
	}
	f := history.Filter{To: math.MaxInt64, Columns: history.AllColumns, Paged: true}
	if p.Group != "" {
		f.Keys = []string{p.Group}
	}
	for _, field := range p.file.Fields() {
		f.Fields = append(f.Fields, field.Path)
	}
	return errors.Join(p.broken, p.file.Parts(f)[0].Scan(ctx, visit))
}

func (r *rig) list(string) (sql.SourceTable, error) {
	s := r.Source
	s.Survey = &history.Survey{Snapshot: &history.Snapshot{}, Fields: r.registry.Fields()}
	for _, f := range r.files {
		s.Parts, s.IDs = append(s.Parts, part{r, f}), append(s.IDs, fmt.Sprintf("%p", f))
	}
	s.Parts, s.IDs = append(s.Parts, part{r, nil}), append(s.IDs, fmt.Sprint(r.added, len(r.log)))
	if r.Name == syntax.TwinsSource {
		s.IDs = nil
	}
	return r.lister.Table(r.t.Context(), &s)
}

func (r *rig) columns() string {
	table, err := r.list("")
	if err != nil {
		return err.Error()
	}
	var got []string
	for _, c := range table.Columns {
		got = append(got, c.Name+" "+strings.TrimSuffix(c.Type.String(), " precision"))
	}
	return strings.TrimPrefix(strings.Join(got, ", "), "time timestamptz, deviceId text, ")
}

func (r *rig) want(want string) {
	r.t.Helper()
	if got := r.columns(); got != want {
		r.t.Errorf("with %d files, the columns are\n%s, want\n%s", len(r.files), got, want)
	}
}

// wantEverywhere checks the columns with the log's rows in the log and in both kinds of files, without a cache.
func (r *rig) wantEverywhere(want string) {
	r.t.Helper()
	r.want(want)
	log := r.log
	for _, withColumns := range []bool{false, true} {
		r.flush(withColumns)
		r.restart()
		r.want(want)
		r.log, r.files = log, nil
	}
}

func TestColumnsComeFromTheStoredData(t *testing.T) {
	r := newRig(t, "devices")
	r.add("a", 2, `{"t":21,"time":5,"deviceId":"x","list":[1],"gps":{"lat":1.5},"none":null}`, `{"T":21.5}`, `{"t":"n/a"}`, `[{"on":true}]`, `no JSON`)
	r.add("b", 1, "bytes")
	r.log[10].Readings = device.Readings(nil).Append(1, []byte(`{"read":"yes"}`))
	r.wantEverywhere("gps json, gps.lat double, list json, none unknown, on boolean, read text, t double")

	r = newRig(t, "own")
	r.add("", 1, `{"time":"late","n":1}`)
	r.wantEverywhere("n double, time text")
}

func TestATypeIsTheSameInTheLogAndInFiles(t *testing.T) {
	for values, want := range map[string]string{
		`"2025-10-25"`:                                      "date",
		`"2025-10-25";"2025-10-25 08:00:00"`:                "timestamp",
		`"2025-10-25T08:00:00";"2025-10-25T08:00:00-04:00"`: "timestamptz",
		`"2025-10-25";"soon";"later"`:                       "text",
		`8000000000000000001`:                               "bigint",
		`1;2;3.0;-8000000000000000001`:                      "double",
		`3.0;8000000000000000001;-8000000000000000001`:      "bigint",
		strings.Repeat(`"1.10";`, 8) + `1.1`:                "text",
		`9007199254740992`:                                  "double",
		`1.5;9223372036854775807`:                           "double",
		`18000000000000000001;8000000000000000001`:          "double",
		`"1.1";"1.10"`:                                      "text",
		`"9.5";"100.25";3`:                                  "double",
		`true;true;"yes"`:                                   "boolean",
		strings.Repeat(`"ON";`, 8) + `1`:                    "text",
		strings.Repeat(`"unavailable";`, 10) + `3`:          "double",
		strings.Repeat(`true;`, 8) + `1`:                    "boolean",
		strings.Repeat(`0;`, 10) + `true`:                   "double",
		`0;1;1;true`:                                        "boolean",
		`0;2;3;true`:                                        "double",
		`"1";"2";3;"low";"low"`:                             "double",
	} {
		t.Run(values, func(t *testing.T) {
			r := newRig(t, "devices")
			for value := range strings.SplitSeq(values, ";") {
				r.add("a", 3, `{"v":`+value+`}`)
			}
			r.wantEverywhere("v " + want)
		})
	}
}

func TestLaterDevicesAndRareFieldsAreFound(t *testing.T) {
	r := newRig(t, "devices")
	r.add("air", 9000, `{"t1":20.5,"list":[1]}`)
	r.add("air", 1, `{"t2":1,"list":[1]}`)
	r.add("water", 1000, `{"litres":1}`)
	r.add("water", 1, `{"Leak":true,"leak":true}`)
	r.wantEverywhere("leak boolean, list json, litres double, t1 double, t2 double")
	r.Group = "water"
	r.wantEverywhere("leak boolean, litres double")
}

func TestDeclaredColumnsComeFirstAndKeepTheirTypes(t *testing.T) {
	r := newRig(t, "devices")
	r.Declared = []sql.Column{
		{Name: "pulses", Type: syntax.TypeBigint}, {Name: "level", Type: syntax.TypeBigint}, {Name: "secret", Type: syntax.TypeText},
		{Name: "mode", Type: syntax.TypeText}, {Name: "Mode", Type: syntax.TypeBoolean}, {Name: "mean"},
	}
	r.add("mine", 2, `{"pulses":7,"code":"x"}`)
	r.add("other", 4, `{"level":0.5,"hidden":1,"mode":true,"mean":2,"code":1}`)
	r.wantEverywhere("pulses bigint, level double, secret text, mode boolean, mean double, code double, hidden double")
	r.Group = "mine"
	r.wantEverywhere("pulses bigint, code text")
}

func TestADeclarationThatNoValueFitsGivesWay(t *testing.T) {
	r := newRig(t, "devices")
	r.Declared = []sql.Column{{Name: "day", Type: syntax.TypeDouble}, {Name: "t", Type: syntax.TypeDouble}}
	r.add("a", 5, `{"day":"mon","t":"n/a"}`)
	r.wantEverywhere("day text, t double")
}

func TestANestedAndAFlatFieldShareAColumn(t *testing.T) {
	r := newRig(t, "devices")
	r.add("a", 1, `{"gps":{"lat":45}}`, `{"gps.lat":5}`)
	if table, err := r.list(""); err != nil || len(table.Columns) != 4 || !table.Columns[3].AlsoFlat {
		t.Errorf("got %+v, %v", table.Columns, err)
	}
}

func TestFieldsOfExpiredFilesAreForgotten(t *testing.T) {
	r := newRig(t, "devices")
	r.add("a", 9, `{"old":1,"v":"x"}`)
	r.flush(true)
	r.add("a", 1, `{"v":2}`)
	r.flush(true)
	r.want("old double, v text")
	r.files = r.files[:1]
	r.want("old double, v double")
	r.now = r.now.Add(keepFields)
	r.want("v double")
}

func TestTwinsListTheirPresentTagsAndLatestValues(t *testing.T) {
	const fixed = "deviceId text, status text, connectionState text, lastActivityTime timestamptz, modelId text, tags json, properties json, latest json, "
	r := newRig(t, syntax.TwinsSource)
	r.add("a", 1, `{"etag":"a","tags":{"site":"milan","status":"new","place":{"floor":3}},"latest":{"t":21}}`)
	r.want(fixed + "latest_t double, place_floor double, site text, tags_status text")
	r.log, r.now = nil, r.now.Add(time.Second)
	r.add("a", 1, `{"tags":{"new":1}}`)
	r.want(fixed + "new double")
}

func TestEachPartIsReadOnceAndANewFieldIsListedAtOnce(t *testing.T) {
	r := newRig(t, "devices")
	r.add("a", 1, `{"a":1}`)
	r.flush(true)
	var panels sync.WaitGroup
	for range 12 {
		panels.Go(func() { r.want("a double") })
	}
	panels.Wait()
	r.add("a", 1, `{"b":1}`)
	r.want("a double, b double")
	r.now = r.now.Add(time.Hour)
	r.want("a double, b double")
	if r.scans != 3 {
		t.Errorf("%d scans, want one of the file and two of the log", r.scans)
	}
}

func TestCostlySamplesAreRare(t *testing.T) {
	r := newRig(t, "devices")
	r.delay = time.Second
	for range 5 {
		r.add("a", 1, `{"a":1}`)
		r.want("a double")
	}
	r.add("a", 1, `{"b":1}`)
	r.now = r.now.Add(maxPause)
	r.want("a double, b double")
	if r.scans != 2 {
		t.Errorf("%d scans, want 2", r.scans)
	}
}

func TestFieldsOfDeletedDataAreForgotten(t *testing.T) {
	r := newRig(t, "devices")
	r.add("a", 1, `{"a":1}`)
	r.want("a double")
	r.log = nil
	r.add("a", 1, `{"b":1}`)
	r.want("a double, b double")
	r.now = r.now.Add(keepFields)
	r.want("b double")
	r.log, r.Edition = nil, "next"
	r.want("time timestamptz, deviceId text")
}

func TestTheRegistryStandsInForFilesThatWereNotRead(t *testing.T) {
	r := newRig(t, "devices")
	for _, body := range []string{`{"day":"2025-10-25","old":1}`, `{"new":1}`} {
		r.add("a", 1, body)
		r.flush(true)
	}
	r.delay = 2 * countTime
	r.want("day unknown, new double, old double")
	r.now = r.now.Add(maxPause)
	r.want("day date, new double, old double")

	r.Group, r.broken = "a", errors.New("damaged") // the registry has the fields of other groups
	r.want("damaged")
	r.add("a", 1, `{"a":1}`)
	r.want("a double")
}

func TestOneWideRecordLeavesRoomForOtherFields(t *testing.T) {
	r := newRig(t, "devices")
	var wide strings.Builder
	for i := range 5 * maxFields {
		fmt.Fprintf(&wide, `"a%d":1,`, i)
	}
	r.add("wide", 1, "{"+wide.String()+`"b":1}`)
	for _, name := range []string{"x", "y", "z"} {
		r.add("a", 1, `{"`+name+`":{"x":1}}`)
		if !strings.Contains(r.columns(), name+".x") {
			t.Fatalf("%s.x is not listed", name)
		}
	}
}

func TestColumnsAndTheCacheAreBounded(t *testing.T) {
	r := newRig(t, "devices")
	for i := range 200 {
		r.add("a", 1, fmt.Sprintf(`{"usual":1,"a%d":1,"b%[1]d":1,"c%[1]d":1,"d%[1]d":1,"e%[1]d":1,"f%[1]d":1}`, i))
	}
	if got := r.columns(); strings.Count(got, "double") != maxColumns || !strings.Contains(got, "usual") {
		t.Fatalf("the columns are %s", got)
	}
	const widest = "SELECT * FROM devices d JOIN devices e USING (deviceId)"
	if _, err := past.Compile(widest, past.CompileOptions{Tables: r.list, Postgres: &sql.Postgres{}}); err != nil {
		t.Errorf("the engine cannot select all columns: %v", err)
	}
	full := r.lister.entryOf(&r.Source)
	for i := range cachedFields / maxFields {
		e := r.lister.entryOf(&Source{Name: fmt.Sprint(i)})
		e.state = full.state
		r.lister.resize(e)
	}
	if len(full.fields) != maxFields || len(r.lister.entries) != cachedFields/full.size {
		t.Errorf("the cache has %d entries of %d fields", len(r.lister.entries), len(full.fields))
	}
}

func TestOrderingTheNumbersOfATextColumnWarns(t *testing.T) {
	r := newRig(t, "devices")
	r.add("door", 500, `{"state":"open","quoted":"9.5","word":"a","level":1}`)
	r.add("meter", 1, `{"state":9}`, `{"state":100}`)
	check := func(query string, want bool) {
		t.Helper()
		q, err := past.Compile(query, past.CompileOptions{Tables: r.list, Postgres: &sql.Postgres{}})
		if err != nil {
			t.Fatalf("%s: %v", query, err)
		}
		if got := fmt.Sprint(q.Outputs[0].Warnings); strings.Contains(got, "ordered as text") != want {
			t.Errorf("with %d files, %s has the warnings %s", len(r.files), query, got)
		}
	}
	checkAll := func() {
		for _, query := range []string{
			"SELECT %s FROM devices ORDER BY 1",
			"SELECT time FROM devices ORDER BY %s DESC LIMIT 1",
			"SELECT %s, count(*) FROM devices GROUP BY 1 ORDER BY 1",
			"SELECT max(%s) FROM devices",
			"SELECT max(%s) FILTER (WHERE level > 0) FROM devices",
			"SELECT min(nullif(%s, '0')) FROM devices",
			"SELECT min(coalesce(%s, '0')) OVER () FROM devices",
			"SELECT max(CASE WHEN level > 0 THEN %s END) FROM devices",
			"SELECT arg_max(time, %s) FROM devices",
			"SELECT deviceId, last(%s, time) FROM devices GROUP BY 1 ORDER BY 2",
			"SELECT rank() OVER (ORDER BY %s) FROM devices",
			"SELECT array_agg(time ORDER BY %s) FROM devices",
			"SELECT time FROM devices WHERE '10' < %s",
			"WITH d AS (SELECT DISTINCT %s AS v FROM devices) SELECT max(v) FROM d",
			"SELECT %s FROM devices UNION SELECT %[1]s FROM devices ORDER BY 1",
		} {
			for key, want := range map[string]bool{
				"state": true, "quoted": true, "word": false, "level": false, "state::text": false, "TRY_CAST(state AS float8)": false,
			} {
				check(fmt.Sprintf(query, key), want)
			}
		}
		check("SELECT state FROM devices WHERE state = '9' OR state > 10 ORDER BY time", false)
	}
	checkAll()
	r.flush(true)
	checkAll()
}

func TestATopicWithRowsOfWindowsListsTheirPeriods(t *testing.T) {
	label := rowid.Label{Start: windows.Day, End: 2 * windows.Day}
	properties := history.AppendProperties(nil, maps.All(map[string]string{rowid.Header: string(label.AppendWindow(nil))}))

	for _, c := range []struct {
		source, body, want string
		isLabeled          bool
	}{
		{source: "daily", body: `{"n":2}`, isLabeled: true, want: "time timestamptz, n double, period_start timestamptz, period_end timestamptz"},
		{source: "daily", body: `{"Period_Start":"a"}`, isLabeled: true, want: "time timestamptz, Period_Start text, period_end timestamptz"},
		{source: "alerts", body: `{"n":2}`, want: "time timestamptz, n double"},
		{source: history.Devices, body: `{"n":2}`, isLabeled: true, want: "n double"},
	} {
		r := newRig(t, c.source)
		r.add("a", 1, c.body)
		if c.isLabeled {
			r.log[0].Properties = properties
		}

		inLog := r.columns()
		r.flush(true)
		r.restart()
		if inFile := r.columns(); inLog != c.want || inFile != c.want {
			t.Errorf("%+v: the log gives %q, and a file %q", c, inLog, inFile)
		}
	}
}
