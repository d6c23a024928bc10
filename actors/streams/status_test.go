package streams

import (
	"strings"
	"testing"
	"time"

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

func TestLostStateIsAProblemUntilARepairHasRun(t *testing.T) {
	lostAt := time.Unix(1000, 0)
	for repairedAt, want := range map[time.Time]int{lostAt.Add(-time.Hour): 1, lostAt.Add(time.Hour): 0} {
		var s Status
		s.warnOfState([]StateProblem{{Pipeline: "p", LostAt: lostAt, Text: "input is lost"}})
		s.ForgetLoss(repairedAt.After)

		if len(s.Problems()) != want || len(s.Remarks()) != want {
			t.Errorf("after a repair at %v, the problems are %+v, and the remarks %q", repairedAt, s.Problems(), s.Remarks())
		}
	}
}

func TestTheProblemOfAMigratedSuspensionAdvisesTheReplacement(t *testing.T) {
	s := Status{State: "suspended", AwaitsMeaning: true, Cause: "the meaning of a.$tags has changed; apply the query with a.[$tags]; it expires on 2027-01-16"}
	if got := s.stateProblem()[0].Action; got != "apply the query with a.[$tags]; it expires on 2027-01-16" {
		t.Errorf("the action is %q", got)
	}
}
