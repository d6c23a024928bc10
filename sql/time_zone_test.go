package sql

import (
	"strings"
	"testing"
)

const zonePayload = `{"t":"2026-07-15T22:30:00Z","winter":"2026-01-15T22:30:00Z","basic":"20260715T223000Z","day":"20260715","zone":"asia/kolkata","at":1}`

func TestTimeZonesAndTimesWithoutSeparators(t *testing.T) {
	for expr, want := range map[string]string{
		"t AT TIME ZONE 'Europe/Rome'":                                                          `"2026-07-16T00:30:00.0000000Z"`,
		"winter at time zone 'W. Europe Standard Time'":                                         `"2026-01-15T23:30:00.0000000Z"`,
		"t AT TIME ZONE 'UTC' AT TIME ZONE 'Pacific Standard Time'":                             `"2026-07-15T15:30:00.0000000Z"`,
		"(t AT TIME ZONE 'Europe/Rome') AT TIME ZONE 'UTC'":                                     `"2026-07-15T22:30:00.0000000Z"`,
		"LEFT(t, 19) AT TIME ZONE 'Europe/Rome' AT TIME ZONE 'UTC'":                             `"2026-07-15T20:30:00.0000000Z"`,
		"CAST('2026-07-01 14:00+02' AS datetime) AT TIME ZONE 'Europe/Rome' AT TIME ZONE 'UTC'": `"2026-07-01T12:00:00.0000000Z"`,
		"t AT TIME ZONE 'UTC' AT TIME ZONE 'Japan' AT TIME ZONE '-01:00'":                       `"2026-07-15T21:30:00.0000000Z"`,
		"DATEPART(hour, t AT TIME ZONE zone)":                                                   `4`,
		"DAY(CAST(basic AS datetime) AT TIME ZONE ('Europe/' + 'Rome')) + 1":                    `17`,
		"t AT TIME ZONE missing":                                                                `null`,
		"missing AT TIME ZONE 'UTC'":                                                            `null`,
		"'9999-12-31T23:00:00Z' AT TIME ZONE 'Japan'":                                           `null`,
		"at":                        `1`,
		"TRY_CAST(day AS datetime)": `"2026-07-15T00:00:00.0000000Z"`,
		"IIF(basic = t AND basic = CAST(t AS datetime), 1, 0)": `1`,
		"IIF(day = '2026-07-15', 1, 0)":                        `0`,
	} {
		got := rowsOf(t, compileOne(t, "SELECT "+expr+" AS x INTO o FROM devices"), zonePayload, Envelope{})
		if want = ` {"x":` + want + `}`; len(got) != 1 || got[0] != want {
			t.Errorf("%s:\n got %q\nwant %s", expr, got, want)
		}
	}
}

func TestAnUnknownTimeZone(t *testing.T) {
	_, err := Compile("SELECT t AT TIME ZONE 'Europe/Roma' INTO o FROM devices", Options{})
	if want := "line 1, column 23: 'Europe/Roma' is not a time zone; expected 'Europe/Rome'"; err == nil || err.Error() != want {
		t.Errorf("got %v, want %s", err, want)
	}
	q := compileOne(t, "SELECT t AT TIME ZONE day INTO o FROM devices")
	s := NewScanner(q)
	if err := s.Scan([]byte(zonePayload), &Envelope{}); err != nil {
		t.Fatal(err)
	}
	q.AppendRow(nil, s.Env(0))
	if errs := s.Env(0).Errors; len(errs) != 1 || errs[0].Expr != "t AT TIME ZONE day" || !strings.Contains(errs[0].Reason, "not a time zone") {
		t.Errorf("row errors: %v", errs)
	}
}
