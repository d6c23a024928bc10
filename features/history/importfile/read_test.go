package importfile

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/parquet-go/parquet-go"

	"github.com/gemello/gemello/windows/timezone"
)

func zone(name string) *timezone.Zone {
	z, _ := timezone.Find(name)
	return &z
}

// show returns the readings and the notes of a file, one on each line.
func show(data string, o Options) (string, error) {
	var lines []string
	notes, err := Read([]byte(data), o, func(r *Reading) error {
		line := strings.TrimSuffix(r.Device+"/"+r.Module, "/") + " " + time.UnixMilli(r.Time).UTC().Format("2006-01-02T15:04:05.999")
		for _, f := range append(r.Fields, r.Context...) {
			if !json.Valid(f.JSON) {
				panic(fmt.Sprintf("the field %s is not JSON: %q", f.Name, f.JSON))
			}
			line += fmt.Sprintf(" %s=%s", f.Name, f.JSON)
		}
		if r.Raw != nil {
			line += fmt.Sprintf(" %s:%s", r.Encoding, r.Raw)
		}
		if r.Properties != nil {
			line += fmt.Sprint(" ", r.Properties)
		}
		lines = append(lines, line)
		return nil
	})
	return strings.Join(append(lines, notes...), "\n"), err
}

func utf16(text string) string {
	out := []byte{0xff, 0xfe}
	for _, r := range text {
		out = append(out, byte(r), byte(r>>8))
	}
	return string(out)
}

type fileCase struct {
	data string
	o    Options
	want string
}

func goodFiles() map[string]fileCase {
	const two = "a 2024-02-01T10:00:00 t=21.5\na 2024-02-13T22:30:00 t=-1234.5"
	utc, one := Options{Zone: zone("UTC")}, Options{Device: "a", Zone: zone("UTC")}
	rome := Options{Device: "a", Zone: zone("Europe/Rome")}
	raw := Options{Device: "a", Zone: zone("Europe/Rome"), Raw: true}
	return map[string]fileCase{
		"names of zones": {"time,n\n2023-10-29 02:30:00 CEST,1\n29.10.2023 02:30 CET,2\n", Options{Device: "a"},
			"a 2023-10-29T00:30:00 n=1\na 2023-10-29T01:30:00 n=2"},
		"TOA5": {"\"TOA5\",\"hill\",\"CR300\"\r\n\"TIMESTAMP\",\"t\"\r\n\"TS\",\"Deg C\"\r\n\"\",\"Avg\"\r\n\"2024-02-01 10:00:00\",21.5\r\n", one,
			"a 2024-02-01T10:00:00 t=21.5"},
		"two spellings in an export": {"deviceId,EventEnqueuedUtcTime,Hum,hum\na,2024-02-01T10:00:00Z,1,\na,2024-02-01T10:00:01Z,,2\n", one,
			"a 2024-02-01T10:00:00 Hum=1\na 2024-02-01T10:00:01 hum=2"},
		"NaN": {`{"ts":1706781600,"t":NaN,"n":1}`, one,
			"a 2024-02-01T10:00:00 t=null n=1"},
		"nan in cells": {"ts,t,dead,level\n1706781600,-Inf,nan,INF\n1706781601,2,NAN,ERR\n", one,
			"a 2024-02-01T10:00:00 t=null dead=null level=\"INF\"\na 2024-02-01T10:00:01 t=2 dead=null level=\"ERR\""},
		"InfluxDB": {`#group,false,false,true,true,false,false,true
#datatype,string,long,dateTime:RFC3339,dateTime:RFC3339,dateTime:RFC3339,double,string
#default,mean,,,,,,
,result,table,_start,_stop,_time,_value,_field
,,0,2024-01-01T00:00:00Z,2024-03-01T00:00:00Z,2024-02-01T10:00:00Z,21.5,t

#datatype,string,long,string,string,dateTime:RFC3339,string
,result,table,_field,room,_time,_value
,,1,door,hall,2024-02-01T10:00:00Z,open

`, raw, `a 2024-02-01T10:00:00 _value=21.5 _field="t" _time="2024-02-01T10:00:00Z"
a 2024-02-01T10:00:00 _field="door" room="hall" _value="open" _time="2024-02-01T10:00:00Z"`},
		"the times of raw rows": {"ts,n\n2024-02-01 11:00,1\n1706781601,2\n", raw,
			`a 2024-02-01T10:00:00 n=1 ts="2024-02-01T10:00:00Z"` + "\na 2024-02-01T10:00:01 n=2 ts=1706781601"},
		"a raw export": {`{"time":"2024-02-02T00:00:00Z","measured":"2024-02-01T10:00:03Z","body":{"f":77},"readings":[{"time":"2024-02-01T10:00:03Z","values":{"c":25}}]}`, raw,
			"a 2024-02-02T00:00:00 f=77"},
		"plain":          {"deviceId,time,t\na,2024-02-01T10:00:00Z,21.5\na,2024-02-13T23:30:00+01:00,-1234.5", Options{}, two},
		"german":         {"\ufeffGerät;Datum;Uhrzeit;t\r\na;01.02.2024;10:00;21,5\r\n;;;\r\na;13.02.2024;22:30;-1.234,5\r\n", utc, two},
		"american":       {"\"Device ID\",\"Time (UTC)\",\"t\"\n\"a\",\"2/1/2024 10:00 AM\",\"21.5\"\n\"a\",\"2/13/2024 10:30:00\u202fPM\",\"-1,234.5\"\n", Options{}, two},
		"UTF-16":         {utf16("ts\tt\r\n1706781600\t21,5\r\n1707863400000\t\u22121\u00a0234,5\r\n"), one, two},
		"month names":    {"sep=|\ndate|t\nThu, 1 Feb 2024 10:00:00 GMT|21.5\nFebruary 13, 2024 23:30 +0100|-1234.5\n", one, two},
		"joined files":   {",time,t\n0,2024/02/01 10:00,21.5\n,time,t\n0,2024-02-13 22:30,-1234.5\n", one, two},
		"JSON lines":     {`{"device":"a","ts":1706781600.0,"t":21.5}` + "\n\n" + `{"t":-1234.5,"timestamp":"2024-02-13T22:30:00Z","deviceId":"a"}`, Options{}, two},
		"chosen columns": {"wo,wann,t\na,01/02/24 10:00,21.5\na,13/02/24 22:30,-1234.5\n", Options{DeviceColumn: "WO", TimeColumn: "wann", Dates: DayFirst, Zone: zone("UTC")}, two},
		"titles": {"Cellar, east wall\nDate;14.02.2024\nTime;08:00\n\ntime;t\n01.02.2024 10:00;21,5\n13.02.2024 22:30;-1234,5\n", one,
			two + "\nthe header is on line 5, and the lines above it are left out"},
		"kinds of cells": {"time;n;zip;on;fw;x\n1706781600;1,234;007;TRUE;1.2;[1]\n1706781601;,5;;;1.250\n1706781602;n/a\n1706781603;;\n", one,
			`a 2024-02-01T10:00:00 n=1.234 zip="007" on=true fw=1.2 x=[1]` + "\na 2024-02-01T10:00:01 n=0.5 fw=1.250\n" + `a 2024-02-01T10:00:02 n="n/a"` +
				"\nrows that have a time but no values are left out (1 in all)\n" + `the column "n" has numbers, but also text such as "n/a" on line 4 (1 in all)`},
		"units": {"time;t\n1706781600;21,5 °C\n", one,
			`a 2024-02-01T10:00:00 t="21,5 °C"` + "\n" + `the column "t" has units, as in "21,5 °C" on line 2, so its values are text and not numbers`},
		"an export that was saved again": {"deviceId;EventEnqueuedUtcTime;t\na;2024-02-01T10:00:00Z;21,5\n", Options{}, "a 2024-02-01T10:00:00 t=21.5"},
		"thousands by another column":    {"time;n;t\n1706781600;1.234;0,5\n", one, "a 2024-02-01T10:00:00 n=1234 t=0.5"},
		"chosen decimals":                {"time;n\n1706781600;1.234\n", Options{Device: "a", Decimal: Point}, "a 2024-02-01T10:00:00 n=1.234"},
		"another ID":                     {"device,time,n\nold,1706781600,1\n", one, "a 2024-02-01T10:00:00 n=1"},
		"the hour that occurs twice": {"time,n\n2023-10-29 01:00,1\n2023-10-29 02:00,2\n2023-10-29 02:00,3\n2023-10-29 03:00,4\n", rome,
			"a 2023-10-28T23:00:00 n=1\na 2023-10-29T00:00:00 n=2\na 2023-10-29T01:00:00 n=3\na 2023-10-29T02:00:00 n=4"},
		"newest first, from just after that hour": {"time,n\n2023-10-29 03:00,3\n2023-10-29 02:30,2\n2023-10-29 02:30,1\n", rome,
			"a 2023-10-29T02:00:00 n=3\na 2023-10-29T01:30:00 n=2\na 2023-10-29T00:30:00 n=1"},
		"the same, newest first": {"time,n\n2023-10-29 04:00,5\n2023-10-29 03:00,4\n2023-10-29 02:30,3\n2023-10-29 02:30,2\n", rome,
			"a 2023-10-29T03:00:00 n=5\na 2023-10-29T02:00:00 n=4\na 2023-10-29T01:30:00 n=3\na 2023-10-29T00:30:00 n=2"},
		"exported lines": {`{"time":"2024-02-01T10:00:00.123Z","body":{"time":5},"module":"m","properties":{"p":"q"}}
{"time":"2024-02-01T10:00:01.000Z","body":"AP8=","encoding":"base64"}
{"time":"2024-02-01T10:00:02.000Z","body":[{"n":1}]}
{"time":"2024-02-02T00:00:00.000Z","body":"1;2","encoding":"text","readings":[{"time":"2024-02-01T10:00:03.000Z","values":{"n":1}},{"time":"2024-02-01T10:00:04.000Z","values":{"n":2}}]}`, one,
			`a/m 2024-02-01T10:00:00.123 time=5 map[p:q]
a 2024-02-01T10:00:01 base64:"AP8="
a 2024-02-01T10:00:02 :[{"n":1}]
a 2024-02-01T10:00:03 n=1
a 2024-02-01T10:00:04 n=2`},
		"exported table": {"\ufeff$time,deviceId,moduleId,EventEnqueuedUtcTime,time,device,body,_other\r\n" +
			`,a,m,2024-02-01T10:00:00.0000000Z,1.234,'=x,,"{""z"":1}"` + "\r\n2024-01-01T00:00:00Z,a,,2024-02-01T10:00:01Z,,,hello,\r\n", Options{},
			`a/m 2024-02-01T10:00:00 time=1.234 device="=x" z=1` + "\n" + `a 2024-01-01T00:00:00 text:"hello"`},
	}
}

func TestFilesAreReadRightly(t *testing.T) {
	for name, c := range goodFiles() {
		if got, err := show(c.data, c.o); got != c.want || err != nil {
			t.Errorf("%s: %v\n%s\nwant\n%s", name, err, got, c.want)
		}
	}
}

func TestWrongAndAmbiguousFilesAreRefusedWithTheLineAndTheCause(t *testing.T) {
	one := Options{Device: "a", Zone: zone("Europe/Rome")}
	for _, c := range []fileCase{
		{"time,t\n01/01/2024,1\n01/02/2024,2\n", one, `line 3: the date "01/02/2024" can begin with the day or with the month`},
		{"time,t\n13/02/2024,1\n02/13/2024,2\n", one, `line 3: the date "02/13/2024" is month-first, but "13/02/2024" on line 2 is day-first`},
		{"time,t\n2023-10-29 02:00,1\n2023-10-29 02:00,2\n2023-10-29 02:30,3\n2023-10-29 02:30,4\n", one, "occurs twice"},
		{"time,t\n13.02.24,1\n", one, "line 2: the date \"13.02.24\" has no year of four digits"},
		{"time,t\n13/02/2024,1\n", Options{Device: "a", Dates: MonthFirst}, "does not exist with --dates month-first"},
		{"time,t\n2024-02-30,1\n", one, `line 2: the time "2024-02-30" does not exist`},
		{"time,t\n2024-03-31 02:30,1\n", one, "the clocks were put forward"},
		{"time,t\n2024-02-01 10:00,1\n", Options{Device: "a"}, "line 2: the time \"2024-02-01 10:00\" does not say in which time zone"},
		{"Time (UTC+1),t\n2024-02-01 10:00,1\n", Options{Device: "a"}, "--zone"},
		{"time,t\n45323.5,1\n", one, "line 2: the number 45323.5 is not a Unix time"},
		{"time,t\n202402011000,1\n", one, "is not a Unix time"},
		{"time,t\n1.70678E+12,1\n", one, "is not a time"},
		{"time,t\n1706781600,1\nTotal,1\n", one, `line 3: "Total" is not a time`},
		{"time,t\n1706781600,1\n,2\n", one, `line 3: the column "time" has no time`},
		{"time;t\n1706781600;1,234\n", one, "line 2: the number 1,234 in the column \"t\" can have decimals or thousands"},
		{"time;t\n1706781600;1.234\n", one, "--decimal"},
		{"time,t\n1706781600,\"1,234\"\n", one, "--decimal"},
		{"time;t\n1706781600;1,5\n1706781601;2.5\n", one, `both decimal points ("2.5" on line 3) and decimal commas ("1,5" on line 2)`},
		{"time,t\n1706781600,21,5\n", one, "line 2 has 3 cells, but the header on line 1 has 2"},
		{"time,t,u\n1706781600,1,2\n1706781601,1", one, "line 3 has 2 cells instead of 3 and no line end"},
		{"time,,u\n1706781600,1,2\n", one, "column 2, which has no name"},
		{"time,t,T\n1706781600,1,2\n", one, `the column "T" twice`},
		{"time,t\n1706781600,\"1\n", one, "line 2: a quotation mark is not closed"},
		{"time,t \xb0C\n1706781600,1\n", one, "line 1: the byte 0xb0"},
		{"when,t\n1706781600,1\n", one, "--time-column"},
		{"time,timestamp,t\n1706781600,1706781601,1\n", one, "could be the time"},
		{"time,t\n1706781600,1\n", Options{}, "--device"},
		{"device,time,t\nb,1706781600,1\nc,1706781600,1\n", one, "line 3: the column \"device\" has several devices"},
		{`{"time":1706781600,"t":1}` + "\n" + `{"time":`, one, "line 2 is not a JSON object"},
		{`[{"time":1706781600}]`, one, "jq"},
		{"time,t\n", one, "no readings"},
		{"time,t\n2024-02-01 10:00 CST,1\n", one, "is not a time"},
		{"$time,deviceId,EventEnqueuedUtcTime,t\n2024-02-01T10:00:00Z,a,2024-02-01T10:00:00Z,25\n", Options{Raw: true}, "a second time"},
		{" \n", one, "empty"},
		{"PK\x03\x04", one, "workbook"},
		{"PAR1 cut off", one, "damaged or incomplete"},
	} {
		if got, err := show(c.data, c.o); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%q gives %q and the error %v, want %s", c.data, got, err, c.want)
		}
	}
}

func parquetFile[T any](t testing.TB, rows ...T) string {
	var b bytes.Buffer
	if err := parquet.Write(&b, rows); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

func typedParquet(t testing.TB) string {
	type row struct {
		Device string   `parquet:"device"`
		Time   int64    `parquet:"time,timestamp(microsecond)"`
		Float  float32  `parquet:"f"`
		Double *float64 `parquet:"d,optional"`
		Price  int32    `parquet:"p,decimal(2:9)"`
		Count  uint32   `parquet:"c"`
		On     bool     `parquet:"on"`
	}
	return parquetFile(t, row{"a", 1706781600_123456, 0.1, new(2.0), -105, math.MaxUint32, true}, row{"b", 1706781601_000000, float32(math.NaN()), nil, 0, 0, false})
}

func TestParquetValuesKeepTheirMeaning(t *testing.T) {
	want := "a 2024-02-01T10:00:00.123 f=0.1 d=2.0 p=-1.05 c=4294967295 on=true\nb 2024-02-01T10:00:01 p=0.00 c=0 on=false"
	if got, err := show(typedParquet(t), Options{}); got != want || err != nil {
		t.Errorf("%v\n%s", err, got)
	}
	type local struct {
		Time int64 `parquet:"time,timestamp(millisecond:local)"`
		N    int64 `parquet:"n"`
	}
	if got, err := show(parquetFile(t, local{1706781600_000, 1}), Options{Device: "a", Zone: zone("Europe/Rome")}); got != "a 2024-02-01T09:00:00 n=1" {
		t.Errorf("a local time gives %s, %v", got, err)
	}
	type nested struct {
		Time int64
		List []int64
	}
	if _, err := show(parquetFile(t, nested{}), Options{}); err == nil || !strings.Contains(err.Error(), `"List" is a list`) {
		t.Errorf("a list gives the error %v", err)
	}
}

func FuzzRead(f *testing.F) {
	for _, c := range goodFiles() {
		f.Add(c.data)
	}
	rome := zone("Europe/Rome")
	f.Fuzz(func(_ *testing.T, data string) {
		if !strings.HasPrefix(data, "PAR1") { // the library parses those
			_, _ = show(data, Options{Device: "a", Zone: rome}) // show panics at a value that is not JSON
		}
	})
}

func TestAFileWithTooManyColumnsIsRefusedForThat(t *testing.T) {
	for _, delimiter := range []string{",", ";", "\t"} {
		var header strings.Builder
		header.WriteString("device,time")
		for i := range 40_000 {
			fmt.Fprintf(&header, ",c%d", i)
		}
		text := header.String() + "\na,2024-02-01T10:00:00Z" + strings.Repeat(",1", 40_000) + "\n"

		_, err := show(strings.ReplaceAll(text, ",", delimiter), Options{})
		if err == nil || !strings.Contains(err.Error(), "line 1 has more than 10000 columns") {
			t.Errorf("with %q, the error is %.200v", delimiter, err)
		}
	}
}
