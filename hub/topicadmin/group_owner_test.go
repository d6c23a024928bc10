package topicadmin

import (
	"testing"

	"github.com/gemello/gemello/internal/users"
)

func TestAGroupIsReservedForTheUserWithTheLongestName(t *testing.T) {
	all := []users.Account{{User: users.User{Name: "ana"}}, {User: users.User{Name: "ana-maria"}}}
	for group, owner := range map[string]string{"ana": "ana", "ana-marias": "ana", "ana-maria": "ana-maria", "ana-maria.pay": "ana-maria", "analysis": ""} {
		for _, a := range all {
			if got := reservedFor(a.Name, group, all); got != (a.Name == owner) {
				t.Errorf("group %s is reserved for %s: %v", group, a.Name, got)
			}
		}
	}
}
