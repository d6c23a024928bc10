package syntax

import (
	"strings"
	"testing"
)

func TestSelectLists(t *testing.T) {
	for _, c := range []struct{ text, want string }{
		{"SELECT TOP (3) a FROM s", "SELECT TOP 3 a FROM s"},
		{"SELECT *, s.*, s.a.*, s.[a b].select.* FROM s", "SELECT *, s.*, s.a.*, s.[a b].[select].* FROM s"},
		{`SELECT a b, a AS "b c", a AS 'd', "e f" = a FROM s`, "SELECT a AS b, a AS [b c], a AS d, a AS [e f] FROM s"},
		{"SELECT s.a * 2 FROM s", "SELECT s.a * 2 FROM s"},
	} {
		s, errs := Parse(c.text, &Options{})
		if errs != nil {
			t.Errorf("%s: %v", c.text, errs)
			continue
		}
		if got := strings.TrimSuffix(printScript(s), ";\n"); got != c.want {
			t.Errorf("%s prints as %s, want %s", c.text, got, c.want)
		}
	}
}
