package warning

import (
	"strings"
	"testing"
)

func TestAClauseIsAWholeSentence(t *testing.T) {
	const outdated = "rows of daily are outdated, because the pipeline had no setting repair then, and may have left out or moved late readings"
	long := strings.Repeat("word ", 50)

	for _, c := range []struct{ message, want string }{
		{message: outdated + "; run a repair", want: outdated},
		{message: "the disk fails: no\n  space", want: "the disk fails: no space"},
		{message: "the disk fails: open a file: " + long, want: "the disk fails"},
		{message: "3 records were late (example: a, and b), so " + long, want: "3 records were late"},
		{message: "rows are missing, because " + long + ": " + long, want: "rows are missing"},
	} {
		if got := Clause(c.message); got != c.want {
			t.Errorf("got %q, want %q", got, c.want)
		}
	}
}

func TestAdviceIsWhatAClauseLeavesOut(t *testing.T) {
	for message, want := range map[string]string{
		"the disk is full; free some space; or move the data": "free some space; or move the data",
		"the disk is full": "",
	} {
		if got := Advice(message); got != want {
			t.Errorf("the advice of %q is %q, want %q", message, got, want)
		}
	}
}
