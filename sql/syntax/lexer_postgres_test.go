package syntax

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"
)

// postgresStrings have the values that PostgreSQL 15 gives them.
var postgresStrings = map[string]string{
	`'a\''b'`: `a\'b`, `n'a'`: "a", `''`: "", `'/* -- $$'`: "/* -- $$",
	`$$a$$`: "a", `$$$$`: "", `$t1$'\n$$;$T1$ $t1$`: `'\n$$;$T1$ `, `$time$a$time$`: "a", `$é°$a$é°$`: "a",
	`E'a\x41'`: "aA", `e'\b\f\n\r\t\v\\\'''\é'`: "\b\f\n\r\tv\\''é", `E'\x9z\x414\xg\X41'`: "\tzA4xgX41",
	`E'\7\608\1011\501\9'`: "\a08A1A9", `E'\303\xa9'`: "é", `E'\u00e9a\U0001F600\ud83d\uDE00\ufffd'`: "éa😀😀\ufffd",
	`U&'d\0061t\+01F600\\''\D83D\DE00'`: `dat😀\'😀`,
	"'a'\n'b' -- c'\r 'd'":              "abd", "E'\\x4'\n'1\\''": "\x041'", "E'é\\xc3'\n'\\xa9'": "éé", "u&'\\00'\n'61'": "a",
}

// invalidStrings are closed, but PostgreSQL refuses them.
var invalidStrings = []string{
	`E'\0'`, `E'\400'`, `E'\xff;'`, `E'\u0000'`, `E'\u12'`, `E'\u+123'`, `E'\U00110000'`, `E'\UFFFFFFFF'`, `E'\ud83d'`, `E'\ude00'`,
	`E'\ud83da\ude00'`, `E'\ud83d\u0041'`, `U&'\'`, `U&'\+0041'`, `U&""`,
}

func TestPostgresStrings(t *testing.T) {
	for text, want := range postgresStrings {
		list := slices.Collect(PostgresLexemes(text + ";"))
		if len(list) != 2 || !list[0].IsString() || list[0].Text != want || list[0].Written != text {
			t.Errorf("%s gives %+v, want %q", text, list, want)
		}
	}
	for _, text := range invalidStrings {
		list := slices.Collect(PostgresLexemes(text + ";"))
		if len(list) != 2 || list[0].Err == nil || list[0].Written != text {
			t.Errorf("%s gives %+v, want an error that ends at the closing quote", text, list)
		}
	}
}

// Stored pipelines rely on the tokens of their own dialect, in which E'a' is a column and a string.
func TestTheDialectsEndTokensInTheirOwnPlaces(t *testing.T) {
	for _, c := range []struct{ text, postgres, pipeline string }{
		{`E'\x41'`, "A", `E|\x41`},
		{`u&"\0041"`, "A", `u|&|\0041`},
		{"'a'\n'b' 'c'/**/\n'd'", "ab|c|d", "a|b|c|d"},
		{"a -- b\rc\nd", "a|c|d", "a|d"},
		{"a /* /* */ ' */ b", "a|b", "a|b"},
		{"FROM$twins", "FROM|$twins", "FROM|$twins"},
		{"a$twins", "a$twins", "a|$twins"},
		{"$$a$$ b.$c", "a|b|.|$c", "$|$|a|$|$|b|.|$c"},
	} {
		for postgres, want := range map[bool]string{true: c.postgres, false: c.pipeline} {
			var texts []string
			l := NewLexer(c.text, &Options{Postgres: postgres})
			for token := l.Next(); token.Kind != TokenEnd; token = l.Next() {
				texts = append(texts, token.Text)
			}
			if got := strings.Join(texts, "|"); got != want {
				t.Errorf("%q gives %s if Postgres is %t, want %s", c.text, got, postgres, want)
			}
		}
	}
}

func FuzzPostgresLexemes(f *testing.F) {
	for _, text := range slices.Concat(slices.Sorted(maps.Keys(postgresStrings)), invalidStrings, []string{"a /*", "$a$", `E'\`, "'a'\n'", "$1 5s"}) {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		end := 0
		for x := range PostgresLexemes(text) {
			if x.Start < end || x.Written == "" || (x.Err != nil) != (x.Kind == TokenInvalid) {
				t.Fatalf("%+v follows the offset %d", x, end)
			}
			end = x.End()
			if !x.IsString() {
				continue
			}
			// The port cuts statements out of a text, and reads them again.
			if again := slices.Collect(PostgresLexemes(x.Written)); len(again) != 1 || again[0].Text != x.Text {
				t.Fatalf("%+v is %+v on its own", x, again)
			}
			if utf8.ValidString(text) && !utf8.ValidString(x.Text) {
				t.Fatalf("%q is not UTF-8", x.Text)
			}
		}
	})
}
