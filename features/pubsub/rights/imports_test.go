package rights

import (
	"errors"
	"fmt"
	"testing"

	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/features/pubsub/rules"
)

func TestAnImportStopsAtTheLoginThatExceedsTheLimit(t *testing.T) {
	all := NewLoginRules(nil)
	give := func(login string, count int) error {
		var wanted []*rules.Stored
		for i := range count {
			r := rules.Rule{Subject: rules.Subject{Login: login}, Publish: []string{fmt.Sprint(i)}}
			wanted = append(wanted, &rules.Stored{ID: r.ID(), Rule: r, Imported: true})
		}
		_, err := all.ReplaceImported(t.Context(), login, wanted, device.Audit{})
		return err
	}

	if err := give("a", rules.MaxRules); err != nil {
		t.Fatal(err)
	}
	if err := give("b", 1); !errors.Is(err, rest.ErrConflict) {
		t.Errorf("above the limit: %v", err)
	}
}
