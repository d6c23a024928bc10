package textfile

import (
	"slices"
	"testing"
)

const javaScript = "a = 'x//y' + \"\\\"/*\" + `\n//`; // it's one\nb = /'/; // hidden\n/*/ two\n*/ c /* three"

func TestJavaScriptCommentsAreNotFoundInStrings(t *testing.T) {
	var got []string
	for _, c := range JavaScriptComments([]byte(javaScript)) {
		got = append(got, javaScript[c[0]:c[1]])
	}
	if want := []string{"// it's one", "/*/ two\n", "/* three"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func FuzzJavaScriptComments(f *testing.F) {
	f.Add([]byte(javaScript))
	f.Fuzz(func(t *testing.T, text []byte) {
		end := 0
		for _, c := range JavaScriptComments(text) {
			if c[0] < end || c[1] < c[0] || c[1] > len(text) {
				t.Fatalf("the comment %v follows %d in %d bytes", c, end, len(text))
			}
			end = c[1]
		}
	})
}
