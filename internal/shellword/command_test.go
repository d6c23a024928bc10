package shellword

import "testing"

func TestACommandKeepsItsWordsWhenItIsPasted(t *testing.T) {
	history := Gemello("history")
	for want, c := range map[string]Command{
		"gemello history d1 --by measured":           history.Operands("d1").With("--by", "measured"),
		"gemello history 'a;false$(true)'":           history.Operands("a;false$(true)"),
		"gemello history --by measured -- --force":   history.Operands("--force").With("--by", "measured"),
		"gemello history -- '--admin=http://x'":      history.Operands("--admin=http://x"),
		"gemello history a --json -- -b c -d":        history.Operands("a").Operands("-b", "c").With("--json").Operands("-d"),
		"gemello history --module -- --json -- -a":   history.With("--module", "--").With("--json").Operands("-a"),
		`gemello history '' 'a b' 'it'\''s' 'é'`:     history.Operands("", "a b", "it's", "é"),
		`gemello history $'a\x15echo \x27b\x21\x0a'`: history.Operands("a\x15echo 'b!\n"),
		`gemello history $'\xe2\x80\xae\x5c\xff'`:    history.Operands("\u202e\\\xff"),
	} {
		if got := c.String(); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
