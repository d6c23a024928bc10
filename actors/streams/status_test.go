package streams

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/windows"
)

func TestAWaitingEditAdvisesWhatItsUserCanDo(t *testing.T) {
	course := settings.Course{
		Previous: []settings.Run{{Definition: &pipelines.Definition{Query: "old"}}},
		Current:  settings.Run{Expired: "s", After: new(windows.Day)},
	}
	for isModule, want := range map[bool]string{false: "with --restart", true: "give the module another name"} {
		got := waitingEditWarnings(&course, &pipelines.Definition{Query: "new", Messages: isModule})
		if len(got) != 1 || !strings.HasSuffix(got[0].Message, want) {
			t.Errorf("got %v, want the advice %q", got, want)
		}
	}
}
