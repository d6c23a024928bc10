package hubtext

import (
	"testing"

	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/sql/pipelinefile"
)

func TestTheHubStillSendsTheDecodedWords(t *testing.T) {
	warning := "pipeline hourly: " + pipeline.ForReader("daily") + "its delay is too short"
	for _, c := range []struct {
		name      string
		got, want bool
	}{
		{name: "the reader", got: IsForReader(warning, "daily"), want: true},
		{name: "another reader", got: IsForReader(warning, "dai")},
		{name: "a restart", got: NeedsRestart(pipelinefile.NeedsRestart + "its source changes"), want: true},
		{name: "another loss", got: NeedsRestart("its open windows")},
	} {
		if c.got != c.want {
			t.Errorf("%s: got %t, want %t", c.name, c.got, c.want)
		}
	}
}
