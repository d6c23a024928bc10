package api

import (
	"encoding/json"
	"errors"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/api/apitest"
	"github.com/gemello/gemello/api/rest"
	"github.com/gemello/gemello/internal/share"
	"github.com/gemello/gemello/internal/users"
)

func TestAnAdminSeesWhoHoldsThePlacesOnEveryNode(t *testing.T) {
	other := newAdminBench(t, withUsers(&apitest.MemoryUsers{}), func(o *AdminOptions) { o.Node, o.Pools = "a", &share.Registry{} })
	other.admin.pools.readers.Open(share.User("ana")).GrowUpTo(100)
	refused := other.As(other.CreateUser("ana", users.Viewer), "GET", "topics/t/records", "")
	apitest.WantRefusal(t, refused, 429, "user ana already uses 28, which is its share of the node's limit of 32 topic readers")

	b := newAdminBench(t, func(o *AdminOptions) { o.Node, o.Pools, o.Peers = "b", &share.Registry{}, onePeer{t, other.admin} })
	var list PoolList
	if err := json.Unmarshal(b.Call("GET", "/api/v1/pools?scope=cluster", "").Body.Bytes(), &list); err != nil {
		t.Fatal(err)
	}
	got := slices.DeleteFunc(list.Pools, func(p Pool) bool { return p.Name != "topic-readers" })
	if len(got) != 2 || got[0].Node != "a" || got[0].Refused != 1 || !slices.Equal(got[0].Holders, []PoolHolder{{"user", "ana", 28}}) ||
		got[1].Node != "b" || got[1].Used != 0 || !slices.Equal(list.MissingNodes, []string{"c"}) {
		t.Errorf("pools %+v, missing nodes %v", got, list.MissingNodes)
	}
}

func TestAFilterIsChargedForItsExpandedPatterns(t *testing.T) {
	b := newAdminBench(t)
	b.admin.pools.filters.Open(share.Admin("other")).TryGrow(1 << 30) // takes the overdraft
	b.admin.pools.filters.Open(share.Admin("other")).TryGrow(20 << 20)
	for condition, costly := range map[string]bool{
		`a > 1 AND REGEXMATCH(LOWER(b), '^\pL\d{3}') > 0`: false,
		`)) f() (`: false,
		`regexmatch(a, '(?:` + strings.Repeat("x", 99) + `){999}') > 0`: true,
		`REGEXMATCH(a, '` + strings.Repeat(`\pL`, 500) + `') > 0`:       true,
		`REGEXMATCH(a, CONCAT('x', 'y')) > 0`:                           true,
		`REGEXMATCH(a, b) > 0`:                                          true,
		`1 = 1 UNION SELECT 1 FROM input`:                               true,
	} {
		w := b.Call("GET", "/api/v1/topics/t/records?where="+url.QueryEscape(condition), "")
		if refused := strings.Contains(w.Body.String(), "topic-filters"); refused != costly {
			t.Errorf("%.60s: %d %s", condition, w.Code, w.Body)
		}
	}
	if readers, own := b.admin.pools.readers.Usage(0).Used, b.admin.pools.filters.Held(share.Admin(users.TokenName)); readers != 0 || own != 0 {
		t.Errorf("%d readers and %d bytes of filters were not released", readers, own)
	}
}

func TestABulkRequestIsCountedBeforeItIsDecoded(t *testing.T) {
	var records rest.Bulk[importRecord]
	err := rest.DecodeText([]byte("["+strings.Repeat("{},", rest.MaxBulk)+"{}]"), 1, &records)
	if !errors.Is(err, rest.ErrTooMany) || cap(records) != 0 {
		t.Errorf("%d records were decoded: %v", len(records), err)
	}
}
