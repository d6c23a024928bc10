package nodecmd

import (
	"strings"
	"testing"

	"github.com/gemello/gemello/api"
)

func TestPoolsAreListedWithTheirHolders(t *testing.T) {
	var out strings.Builder
	err := printPools(&out, []api.Pool{
		{Name: "bodies", Node: "a", Unit: "bytes", Size: 3 << 20, Reserved: 1 << 20},
		{Name: "readers", Node: "b", Unit: "items", Size: 32, Used: 30, Refused: 4, HolderCount: 3, Holders: []api.PoolHolder{{Kind: "user", Name: "ana", Used: 28}}},
	})
	const want = "POOL NODE USED SIZE WAITING REFUSED HOLDERS bodies a 0.0 MiB 4.0 MiB 0 0 - readers b 30 32 0 4 user ana (28), 2 more"
	if err != nil || strings.Join(strings.Fields(out.String()), " ") != want {
		t.Errorf("%v:\n%s", err, &out)
	}
}
