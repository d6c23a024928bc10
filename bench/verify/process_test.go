package verify

import (
	"slices"
	"testing"

	"github.com/gemello/gemello/internal/nodelist"
)

func TestNodesStayOutOfTheUsersListOfRunningNodes(t *testing.T) {
	if env := ProcessOptions(&Options{}, "a").Env; !slices.Contains(env, nodelist.Off) {
		t.Errorf("the environment of a node lacks %s", nodelist.Off)
	}
}
