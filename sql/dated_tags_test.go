package sql

import (
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/sql/jsontext"
	"github.com/gemello/gemello/windows"
)

func TestEachQueryOfAScannerReadsTagsAtItsOwnEventTime(t *testing.T) {
	var queries []*Query
	for _, text := range []string{
		"SELECT $tags.tenant INTO o FROM devices",
		"SELECT d.$TAGS.tenant INTO o FROM devices d TIMESTAMP BY d.at",
		"WITH s AS (SELECT * FROM devices TIMESTAMP BY old) SELECT $tags.tenant INTO o FROM s",
	} {
		compiled, err := Compile(text, Options{})
		if err != nil {
			t.Fatal(err)
		}
		queries = append(queries, compiled...)
	}

	s := NewScanner(queries...)
	if paths := s.TwinPaths(); len(paths) != 1 || !slices.Equal(paths[0], []string{"$tags", "tenant"}) {
		t.Fatalf("the paths are %v", paths)
	}

	timeline, _ := jsontext.Parse([]byte(`[[0],[1000,"A"],[5000,"B"]]`))
	e := &Envelope{Enqueued: windows.TickOfMillis(5000), Twin: []windows.Value{timeline}}
	if err := s.Scan([]byte(`{"at":"1970-01-01T00:00:04.999Z","old":"1970-01-01T00:00:00Z"}`), e); err != nil {
		t.Fatal(err)
	}

	for i, want := range []string{`"B"`, `"A"`, "null"} {
		env := s.Env(i)
		v := queries[i].outputs[0].expr.Eval(env)
		if got := string(jsontext.AppendValue(nil, &v)); got != want || (len(env.Errors) > 0) != (want == "null") {
			t.Errorf("query %d gives %s with the errors %v, want %s", i, got, env.Errors, want)
		}
	}
}

func TestTagsAreRefusedWhereTheyHaveNoTime(t *testing.T) {
	for text, want := range map[string]string{
		"SELECT 1 AS a INTO o FROM devices TIMESTAMP BY $tags.at": "TIMESTAMP BY cannot read $tags",
		"SELECT $tags.a INTO o FROM orders":                       "FROM devices",
	} {
		if _, err := Compile(text, Options{}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", text, err)
		}
	}

	if _, err := CompileExpression("$tags.a = 1", DevicesSource, AsCondition); err == nil || !strings.Contains(err.Error(), "$twin.tags") {
		t.Errorf("an alarm's condition gives %v", err)
	}
}
