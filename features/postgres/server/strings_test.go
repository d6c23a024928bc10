package server

import (
	"fmt"
	"strings"
	"testing"
)

func TestAStringMeansTheSameInEveryStatement(t *testing.T) {
	c := newRig(t).connect()
	for text, value := range map[string]string{
		`$$a$$`: "a", `$tag$';$$--$tag$`: "';$$--", `E'a\x41\102\u00e9\';'`: "aABé';", `U&'\0061;'`: "a;", `N'a\'`: `a\`,
		"'a' -- ;\n';'": "a;", "/* /* ; */ '; */ 'a'": "a", "-- ;\r'a'": "a",
	} {
		script := fmt.Sprintf("SELECT %s AS a$b$; SET my.x = %[1]s; SHOW my.x; SELECT set_config('my.y', %[1]s, false)", text)
		if got, want := c.ask(script), fmt.Sprintf("[[%s]] SET [[%[1]s]] [[%[1]s]] I", value); got != want {
			t.Errorf("%s\n got %s\nwant %s", script, got, want)
		}
	}
}

func TestAnInvalidStringFailsAlikeInEveryStatement(t *testing.T) {
	c := newRig(t).connect()
	for text, want := range map[string]string{
		`E'\0'`: "zero byte", `E'\xff'`: "not UTF-8", `E'\u12'`: "Unicode escape", `$a$;`: "a closing $a$", "/* /* */ 1": "comment is not closed",
	} {
		for _, start := range []string{"SELECT     ", "SET my.x = "} {
			_, err := c.PgConn().Exec(t.Context(), start+text).ReadAll()
			if codeOf(err) != "42601@12" || !strings.Contains(err.Error(), want) {
				t.Errorf("%s gives %s, %v; want %q", start+text, codeOf(err), err, want)
			}
		}
	}
}
