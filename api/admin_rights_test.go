package api

import (
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/users"
)

func TestEveryRouteDeclaresItsRight(t *testing.T) {
	for _, r := range newAdminBench(t, func(*AdminOptions) {}).admin.routes {
		for method, o := range r.methods {
			if !slices.Contains(users.AllRights(), o.right) {
				t.Errorf("%s %s does not declare a right", method, r.path)
			}
			if o.right == users.ReadTopics && r.path != "topics" && !strings.Contains(r.path, "{topic}") {
				t.Errorf("%s %s requires only %s, but its path has no {topic} to check", method, r.path, o.right)
			}
		}
	}
}
