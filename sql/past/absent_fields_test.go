package past

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql"
)

func TestADeclaredFieldWithoutValuesIsNoMisspelling(t *testing.T) {
	o := Options{
		Reader:   readerOf([]history.Row{message("door", 1, `{"open":true}`)}, 1),
		Declared: func(string) []sql.Column { return []sql.Column{{Name: "Energy"}} },
	}

	got := runQuery(t, "SELECT energy, enrgy FROM devices", o)
	if len(got.warnings) != 1 || !strings.Contains(got.warnings[0].Message, "the field enrgy") {
		t.Errorf("the warnings are %v: %v", got.warnings, got.err)
	}
}

func TestTheFailureOfADriverConcernsOnlyTheQueriesOfItsFields(t *testing.T) {
	failed := message("door", 1, `{}`)
	failed.Readings = []byte(`"the type door: no driver matches"` + "\n")
	o := Options{
		Reader: readerOf([]history.Row{failed, message("meter", 2, `{"energy":1,"open":false}`)}, 2),
		OtherTypes: func(reads func(string) bool) []string {
			if reads("open") {
				return nil
			}
			return []string{"door"}
		},
	}

	if got := runQuery(t, "SELECT energy FROM devices", o); got.err != nil || got.warnings != nil {
		t.Errorf("a query of meters has the warnings %v: %v", got.warnings, got.err)
	}
	if got := fmt.Sprint(runQuery(t, "SELECT open FROM devices", o).warnings); !strings.Contains(got, "or the driver of its type") {
		t.Errorf("a query of doors has the warnings %s", got)
	}
}
