package amqp

import (
	"math"
	"strconv"
	"strings"
	"testing"
)

func TestTheIDOfACallComesBackAsUUIDOrText(t *testing.T) {
	for _, rid := range []string{"0", strconv.FormatUint(math.MaxUint64, 36)} {
		u := correlationOf(rid)
		for _, back := range []any{u, u.String(), strings.ToUpper(u.String())} {
			if got := ridOf(back); got != rid {
				t.Errorf("%v is %q, want %q", back, got, rid)
			}
		}
	}
	for _, other := range []any{nil, "30", uint64(30), "no id"} {
		if got := ridOf(other); got != "" {
			t.Errorf("%v is %q", other, got)
		}
	}
}
