package driver_test

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/features/devicetypes/driver"
	"github.com/gemello/gemello/features/devicetypes/typefile"
	"github.com/gemello/gemello/windows"
)

func TestAReadingNamesItsUnfitFields(t *testing.T) {
	t.Parallel()
	r := driver.NewReader(compile(t, `
fields: {t: {type: number, min: -50}, nested: number, ratio: number, door: boolean, level: number}
drivers:
  - time: at
    select: {nested: probe.value / 10, ratio: a / b, door: CASE WHEN kind = 'door' THEN v END, level: "NULLIF(l, 'unavailable')"}
`))
	for body, want := range map[string]string{
		`{"T":4.5,"x":1}`:          `[0,{"x":1,"t":4.5},[],2,"t"]`,
		`{"x":null}`:               `[0,{"x":null},[],0,"t"]`,
		`{"t":-127}`:               `[0,{},["t"],0,"t"]`,
		`{"t":"ERR","a":1,"b":2}`:  `[0,{"a":1,"b":2,"ratio":0.5},["t"],3,"t"]`,
		`{"t":null,"a":1,"b":0}`:   `[0,{"a":1,"b":0},["t","ratio"],0,"t"]`,
		`{"t":nan}`:                `[0,{},["t"],0,"t"]`,
		`{"probe":{"Value":null}}`: `[0,{"probe":{"Value":null}},["nested"],0,"t"]`,
		`{"probe":{"other":null}}`: `[0,{"probe":{"other":null}},[],0,"t"]`,
		`{"l":"unavailable"}`:      `[0,{"l":"unavailable"},["level"],0,"t"]`,
		`{"kind":"rain","v":1}`:    `[0,{"kind":"rain","v":1},[],0,"t"]`,
		`{"kind":"rain","v":null}`: `[0,{"kind":"rain","v":null},[],0,"t"]`,
		`[{"at":1792900002,"t":-127},{"at":1792900001,"t":1}]`: `[1792900001000,{"at":1792900001,"t":1.0},[],2,"t"] [1792900002000,{"at":1792900002},["t"],0,"t"]`,
	} {
		m := &driver.Message{Body: []byte(body), Arrival: windows.TickOf(now)}
		if got, _, _ := r.Read(nil, m, nil); strings.Join(strings.Fields(string(got)), " ") != want {
			t.Errorf("%s gives %s, want %s", body, got, want)
		}
	}
}

func TestACaseHidesNoBrokenProbe(t *testing.T) {
	t.Parallel()
	const probe, door = "CASE WHEN id = 100 THEN tC END", "CASE s WHEN 'open' THEN 1 WHEN 'close' THEN 0"
	for _, c := range []struct {
		expression, body string
		unfit            bool
	}{
		{probe, `{"id":100,"tC":null}`, true},
		{probe, `{"id":100,"other":null}`, false},
		{probe, `{"id":101,"tC":5}`, false},
		{probe, `{"id":101,"tC":null}`, false},
		{probe, `{"id":null,"tC":5}`, false},
		{"IIF(id = 100, (tF - 32) / 1.8, NULL)", `{"id":100,"tF":null}`, true},
		{"NULLIF(t, 'ask when ready')", `{"t":"ask when ready"}`, true},
		{"NULLIF(t, -127) /* when the probe is broken */", `{"t":-127}`, true},
		{"TRY_CAST(t AS float) / 10", `{"t":"ERR"}`, true},
		{"IIF(id = 100, NULLIF(t, -127), NULL)", `{"id":101,"t":5}`, false},
		{"IIF(id = 100, NULLIF(t, -127), NULL)", `{"id":100,"t":-127}`, true},
		{"COALESCE(NULLIF(t, 85), NULLIF(status.t, 85))", `{"t":85}`, true},
		{"COALESCE(NULLIF(t, 85), NULLIF(status.t, 85))", `{"t":85,"status":{"t":4}}`, false},
		{"NULLIF(GetArrayElement(t, 1), 85)", `{"t":[1]}`, false},
		{"NULLIF(t, other)", `{"battery":5}`, false},
		{"TRY_CAST(t AS float)", `{"battery":5}`, false},
		{"CASE WHEN NULLIF(valid, false) THEN value END", `{"valid":false,"value":999}`, true},
		{"CASE WHEN NULLIF(valid, false) THEN value END", `{"valid":true,"value":4}`, false},
		{"a + b", `{"a":1,"b":null}`, true},
		{door + " END", `{"s":"unknown"}`, true},
		{door + " END", `{"s":"open"}`, false},
		{door + " END", `{"battery":5}`, false},
		{door + " ELSE NULL END", `{"s":"unknown"}`, false},
		{"CASE id WHEN 100 THEN tC END", `{"id":101,"tC":5}`, false},
		{"CASE deviceId WHEN 'other' THEN tC END", `{"tC":5}`, false},
	} {
		r := driver.NewReader(compile(t, `fields: {f: number}`+"\n"+`drivers: [{select: {f: "`+c.expression+`"}}]`))
		got, _, _ := r.Read(nil, &driver.Message{Body: []byte(c.body), Arrival: windows.TickOf(now)}, nil)
		if one, _ := got.Single(); one.IsUnfit("f") != c.unfit {
			t.Errorf("%s of %s gives %s", c.expression, c.body, got)
		}
	}
}

func TestStaleAfterIsADuration(t *testing.T) {
	t.Parallel()
	for text, valid := range map[string]bool{"15m": true, "2d": true, "15": false, "0s": false, "-1m": false, "1500ms": false} {
		got, err := typefile.Parse("t.yaml", []byte("devices: tags.a = 1\nfields: {t: {type: number, stale_after: "+text+"}}"), typefile.Options{})
		if !valid {
			if err == nil || !strings.Contains(err.Error(), "stale_after") {
				t.Errorf("%s: the error is %v", text, err)
			}
			continue
		}
		if err != nil {
			t.Fatal(err)
		}
		if exported, _ := typefile.Format(got.Type); !strings.Contains(string(exported), "stale_after: "+text) {
			t.Errorf("%s is exported as %s", text, exported)
		}
	}
}
