package postgres

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gemello/gemello/sinks/definition"
)

func TestTheNodesEnvironmentDoesNotReachAConnection(t *testing.T) {
	home := t.TempDir()
	if err := os.WriteFile(filepath.Join(home, ".pgpass"), []byte("*:*:*:*:leak\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("HOME", home)
	for name := range strings.FieldsSeq(`HOST PORT DATABASE USER PASSWORD APPNAME CONNECT_TIMEOUT SSLMODE SSLKEY SSLCERT SSLCERTMODE SSLSNI
		SSLROOTCERT SSLPASSWORD SSLNEGOTIATION TARGETSESSIONATTRS SERVICE SERVICEFILE TZ OPTIONS MINPROTOCOLVERSION MAXPROTOCOLVERSION
		CHANNELBINDING REQUIREAUTH`) {
		t.Setenv("PG"+name, "leak")
	}
	for url, want := range map[string]string{
		"postgres://me@127.0.0.1\n": "127.0.0.1 5432 me   true 1 map[application_name:gemello client_encoding:UTF8]",
		`postgresql://me:p@s%2F'\+@[::1]:1,127.0.0.2/d%20b?sslmode=disable&search_path=a`: `::1 1 me p@s/'\+ d b false 1 map[application_name:gemello client_encoding:UTF8 search_path:a]`,
		"postgres:///db?host=/nowhere&user=me@x":                                          "/nowhere 5432 me@x  db false 0 map[application_name:gemello client_encoding:UTF8]",
	} {
		s, err := parseURL(url)
		if err != nil {
			t.Fatal(url, err)
		}
		c, err := s.config()
		if err != nil {
			t.Fatal(url, err)
		}
		if got := fmt.Sprintln(c.Host, c.Port, c.User, c.Password, c.Database, c.TLSConfig != nil, len(c.Fallbacks), c.RuntimeParams); got != want+"\n" {
			t.Errorf("%s:\n got %swant %s", url, got, want)
		}
	}
}

func TestAnInvalidDefinitionIsExplainedWithoutThePassword(t *testing.T) {
	const url = "postgres://me:s3cret@127.0.0.1/db"
	for _, c := range []struct {
		def  definition.Sink
		want string
	}{
		{definition.Sink{Postgres: "host=127.0.0.1 password=s3cret"}, "must have the form"},
		{definition.Sink{Postgres: "postgres://me:s3cret/x@127.0.0.1/db"}, "percent-encoded"},
		{definition.Sink{Postgres: "postgres://me:1?s3cret@127.0.0.1/db?sslmode=disable"}, "percent-encoded"},
		{definition.Sink{Postgres: "postgres://me:s3cret%@127.0.0.1/db"}, "percent-encoded"},
		{definition.Sink{Postgres: "postgres://me:s3cret@/db"}, "no host"},
		{definition.Sink{Postgres: "postgres://127.0.0.1/db"}, "no user"},
		{definition.Sink{Postgres: url + "?passfile=x"}, "passfile"},
		{definition.Sink{Postgres: url + "?sslmode=maybe"}, "URL is not valid: failed to configure TLS (sslmode is invalid)"},
		{definition.Sink{Postgres: url, Table: strings.Repeat("t", 64)}, "1 to 63 bytes"},
		{definition.Sink{Postgres: url, Table: positionsTable}, "holds the positions"},
		{definition.Sink{Postgres: url, Key: []string{"a", "A"}}, "listed twice"},
		{definition.Sink{Postgres: url, Key: []string{"_rev"}}, "key column"},
		{definition.Sink{Postgres: url, Columns: "n:int; DROP TABLE t"}, "unknown column type"},
	} {
		c.def.Topic = "t"
		s, err := New(c.def, Options{})
		if err == nil {
			_, err = s.pool.settings.config()
		}
		(&rig{T: t}).expectError(err, false, c.want)
	}
}

func FuzzParseURL(f *testing.F) {
	f.Add("postgres://me:p%40ss@[::1]:5432,b/db?application_name=x")
	f.Add(`postgres://me:\'%20host='x@h`)
	f.Fuzz(func(t *testing.T, url string) {
		s, err := parseURL(url)
		if err != nil || s["sslrootcert"]+s["sslcert"]+s["sslkey"] != "" { // config would read these files
			return
		}
		if c, err := s.config(); err == nil && (c.User != s["user"] || c.Password != s["password"] || c.Database != s["dbname"]) {
			t.Errorf("%q became the user %q, the password %q and the database %q", url, c.User, c.Password, c.Database)
		}
	})
}
