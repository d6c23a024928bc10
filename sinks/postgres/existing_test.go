package postgres

import (
	"crypto/tls"
	"fmt"
	"strings"
	"testing"

	"github.com/gemello/gemello/sinks/rows"
)

func TestARowMayUpdatePartOfARowThatHasRequiredColumns(t *testing.T) {
	for _, site := range []string{"text NOT NULL", "required", "text CHECK (site IS NOT NULL)"} {
		r := newRig(t, "CREATE DOMAIN required AS text NOT NULL", "CREATE TABLE t (k int PRIMARY KEY, site "+site+", n int, _rev bigint)")
		r.def.Key = []string{"k"}
		s := r.sink()
		if err := s.Check(t.Context()); err != nil {
			t.Fatal(site, err)
		}
		w := r.open(s, 0)
		w.write(`{"k":1,"site":"a"}`, `{"k":1}`, `{"k":1,"n":1}`, `2 {"k":1,"n":2}`)
		w.write(`1 {"k":1,"n":3}`)
		r.expectError(w.try(`{"k":2,"n":1}`), true, "SQLSTATE 235")
		r.expect("TABLE t", "1|a|2|2")
	}
}

func TestADeferrableKeyFailsTheCheck(t *testing.T) {
	r := newRig(t, "CREATE TABLE t (k int PRIMARY KEY DEFERRABLE, n int UNIQUE)")
	r.def.Key = []string{"k"}
	r.expectError(r.sink().Check(t.Context()), false, "NOT DEFERRABLE")
	r.def.Key = []string{"n"}
	if err := r.sink().Check(t.Context()); err != nil {
		t.Error(err)
	}
}

func TestWholeNumbersFitAnIntegerArray(t *testing.T) {
	r := newRig(t, "CREATE TABLE t (a int[], b bigint[], c text[])")
	w := r.open(r.sink(), 0)
	w.write(`{"a":[1.0, -2e1, null],"b":[[3.0],[9007199254740993]],"c":[1.0]}`)
	for _, bad := range []string{"1.5", "true", "{}"} {
		r.expectError(w.try(`{"a":[`+bad+`]}`), true, "integer")
	}
	r.expect("TABLE t", "{1,-20,NULL}|{{3},{9007199254740993}}|{1.0}")
}

func TestOnlyADateThatCouldBeSwappedGetsAWarning(t *testing.T) {
	for text, want := range map[string]bool{
		"03.04.2026 10:00:00": true, "1/2/26": true, "12-11-2026": true, "10:00 3. 4. 2026": true, `["2026-01-01","03/04/2026"]`: true,
		"2026-04-03 10:00": false, `["2026-04-03 10:00"]`: false, "04.04.2026 10:00": false, "04/13/2026": false, "3 Apr 2026": false,
	} {
		s := &Sink{}
		if s.warnOfDate(&table{}, &column{hasDates: true}, &rows.Value{Text: []byte(text)}); len(s.Warnings()) > 0 != want {
			t.Errorf("%s: got %q", text, s.Warnings())
		}
	}
}

func TestTheURLSaysHowToReadDatesAndBytes(t *testing.T) {
	r := newRig(t, "CREATE TABLE t (day date, raw bytea)")
	const row = `{"day":"03.04.2026","raw":"AQI="}`
	s, url := r.sink(), r.def.Postgres
	r.open(s, 0).write(row)
	r.expectWarning(s, "day and month")
	r.expectWarning(s, "Base64")
	for _, style := range []string{"datestyle=DMY", "options=-c%20DateStyle%3DISO,DMY"} {
		r.def.Postgres = url + "?bytea_input=base64&" + style
		s = r.sink()
		r.open(s, 0).write(row)
		r.expectError(r.open(s, 0).try(`{"raw":"no base64"}`), true, "bytea")
		if got := fmt.Sprint(s.Warnings()); strings.Contains(got, "URL") {
			t.Error(got)
		}
	}
	r.expect("TABLE t", `2026-03-04|\x4151493d; 2026-04-03|\x0102; 2026-04-03|\x0102`)
}

func TestTheParametersOfLibpqDoNotReachTheServer(t *testing.T) {
	s, err := parseURL("postgres://me@a,b/db?keepalives=1&keepalives_idle=30&gssencmode=disable&sslcompression=0&load_balance_hosts=random" +
		"&hostaddr=127.0.0.1,127.0.0.2&ssl_min_protocol_version=TLSv1.3&fallback_application_name=x")
	if err != nil {
		t.Fatal(err)
	}
	c, err := s.config()
	if err != nil {
		t.Fatal(err)
	}
	addresses, err := c.LookupFunc(t.Context(), "b")
	if got := fmt.Sprint(c.RuntimeParams, addresses, err); got != "map[application_name:x client_encoding:UTF8] [127.0.0.2] <nil>" {
		t.Error(got)
	}
	if c.TLSConfig.MinVersion != tls.VersionTLS13 || c.ValidateConnect == nil {
		t.Error("the connection accepts an old version of TLS or a standby")
	}
	for name, value := range map[string]string{"gssencmode": "require", "sslcrl": "x", "keepalives_idle": "soon", "hostaddr": "x", "bytea_input": "x"} {
		s, err := parseURL("postgres://me@a/db?" + name + "=" + value)
		if err == nil {
			_, err = s.config()
		}
		(&rig{T: t}).expectError(err, false, name)
	}
}
