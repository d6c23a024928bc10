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
		got := waitingEditNote(&course, &pipelines.Definition{Query: "new", Messages: isModule})
		if !strings.HasPrefix(got, "note: ") || !strings.HasSuffix(got, want) {
			t.Errorf("got %v, want the advice %q", got, want)
		}
	}
}
