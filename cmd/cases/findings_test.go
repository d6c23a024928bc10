package cases

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/gemello/gemello/sql/pipeline"
	"github.com/gemello/gemello/sql/syntax"
)

func TestEachErrorOfAQueryIsAFinding(t *testing.T) {
	join, top := &syntax.Error{Line: 2, Column: 3, Msg: "not supported yet: JOIN"}, &syntax.Error{Line: 1, Column: 8, Msg: "x", Expected: "y"}
	for _, c := range []struct {
		err  error
		want []pipeline.Mistake
	}{
		{nil, nil},
		{errors.New("early: 0s"), []pipeline.Mistake{{Message: "early: 0s"}}},
		{fmt.Errorf("pipeline: %w", join), []pipeline.Mistake{{Line: 2, Column: 3, Message: "not supported yet: JOIN"}}},
		{fmt.Errorf("pipeline: %w", errors.Join(top, join)), []pipeline.Mistake{{Line: 1, Column: 8, Message: "x; expected y"}, {Line: 2, Column: 3, Message: "not supported yet: JOIN"}}},
		{errors.Join(fmt.Errorf("a: %w", top), errors.New("b")), []pipeline.Mistake{{Line: 1, Column: 8, Message: "x; expected y"}, {Message: "b"}}},
		{fmt.Errorf("a: %w", errors.New("b")), []pipeline.Mistake{{Message: "a: b"}}},
	} {
		if got := Findings(c.err); !slices.Equal(got, c.want) {
			t.Errorf("%v: %v, want %v", c.err, got, c.want)
		}
	}
}
