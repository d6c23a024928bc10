package sql

import (
	"strings"
	"testing"
)

// expectValues evaluates expressions over evalPayload.
func expectValues(t *testing.T, cases []struct{ x, want string }) {
	t.Helper()
	for _, c := range cases {
		if got, _ := evaluate(t, c.x, evalPayload); got != c.want {
			t.Errorf("%s = %s, want %s", c.x, got, c.want)
		}
	}
}

func TestTranslate(t *testing.T) {
	expectValues(t, []struct{ x, want string }{
		{"TRANSLATE('2*[3+4]/{7-2}', '[]{}', '()()')", `"2*(3+4)/(7-2)"`},
		{"TRANSLATE('ab', 'ab', 'ba')", `"ba"`}, // all at once
		{"TRANSLATE(u, 'žť', 'zt')", `"zlut"`},
		{"TRANSLATE('aa', 'aa', 'xy')", `"xx"`},
		{"TRANSLATE(s, '', '')", `"Abc"`},
		{"TRANSLATE(i, '7', '8')", `"8"`},
		{"TRANSLATE(n, 'a', 'b')", "null"}, {"TRANSLATE(s, n, 'b')", "null"}, {"TRANSLATE(s, 'a', n)", "null"},
		{"TRANSLATE(s, 'ab', 'x')", "!the second and third arguments must have the same number of characters null"},
		{"TRANSLATE(r, 'a', 'x')", "!expected a string, but the value has the type record null"},
	})
}

func TestStuff(t *testing.T) {
	expectValues(t, []struct{ x, want string }{
		{"STUFF('abcdef', 2, 3, 'ijklmn')", `"aijklmnef"`},
		{"STUFF(u, 2, 1, 'L')", `"žLuť"`},
		{"STUFF('abc', 2, 0, '-')", `"a-bc"`},
		{"STUFF('abc', 3, 99, '')", `"ab"`},
		{"STUFF('abc', 0, 1, 'x')", `"xbc"`}, {"STUFF('abc', -5, 1, 'x')", `"xbc"`},
		{"STUFF('abc', 4, 1, 'x')", `""`}, {"STUFF('', 1, 0, 'x')", `""`},
		{"STUFF('abc', 2, 9223372036854775807, i)", `"a7"`},
		{"STUFF('abc', 2, -1, 'x')", "!the length must not be negative null"},
		{"STUFF(n, 1, 1, 'x')", "null"}, {"STUFF('abc', n, 1, 'x')", "null"}, {"STUFF('abc', 1, 1, n)", "null"},
	})
}

func TestReplacedTextsAreBounded(t *testing.T) {
	expectValues(t, []struct{ x, want string }{
		{"LEN(TRANSLATE(REPLICATE('a', 500000), 'a', '茶'))", tooLongText},
		{"LEN(STUFF(REPLICATE('a', 1000000), 1, 0, REPLICATE('a', 1000000)))", tooLongText},
		{"REPLACE('" + strings.Repeat("a", 2000) + "', 'a', '" + strings.Repeat("b", 2000) + "')", tooLongText},
	})
}
