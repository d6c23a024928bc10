package historyapi

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/internal/users"
	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/persistence/history"
)

func TestTheWarningAboutAHoldNamesOnlyTopicsThatTheUserMayRead(t *testing.T) {
	b := newBench(t)
	b.service.Holds = func(string) []eventlog.Hold { return []eventlog.Hold{{Topic: "wages"}, {Topic: "wages", Partition: 1}} }

	for _, c := range []struct {
		user  users.User
		named bool
	}{
		{user: users.User{Name: "root", Role: users.Admin}, named: true},
		{user: users.User{Name: "ana", Role: users.Viewer, Topics: []string{"totals"}}},
	} {
		got := b.service.HeldBack(c.user, "totals")
		if len(got) != 1 || got[0].Code != history.HeldBack || strings.Contains(got[0].Message, "wages") != c.named {
			t.Errorf("%s gets the warnings %v", c.user.Name, got)
		}
	}
}
