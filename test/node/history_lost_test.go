package node

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/features/history/statusapi"
	"github.com/gemello/gemello/hub"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/hub/wiretest"
)

func TestTheStatusFollowsLostFilesWithoutAQuery(t *testing.T) {
	t.Parallel()
	c := historyConfig(t)
	n := startHistoryNode(t, c, hub.Options{})
	n.Device("d")
	n.send(0, 1)
	wiretest.AnswerOf[statusapi.Status](n.Node, "POST", "/history/flush?merge=true", "")
	folder, away := filepath.Join(c.Data, "history", "devices"), filepath.Join(c.Data, "history", "away")
	for _, lost := range []string{parquetFiles(t, folder)[0], folder} {
		if err := os.Rename(lost, away); err != nil {
			t.Fatal(err)
		}
		hubtest.Eventually(t, "a problem with "+lost, func() bool {
			return slices.ContainsFunc(n.status().Problems, func(p statusapi.Problem) bool { return p.Detail == lost && !strings.Contains(p.Next, "admin") })
		})
		if err := os.Rename(away, lost); err != nil {
			t.Fatal(err)
		}
	}
	hubtest.Eventually(t, "the end of the problems", func() bool { return len(n.status().Problems) == 0 })
}
