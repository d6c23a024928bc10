package conditions

import (
	"context"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/query"
)

// fleet scans one twin for each page, so that a search has to continue after empty pages.
type fleet []query.JSON

func (f fleet) Query(ctx context.Context, q *query.Query, from query.Cursor, _ int) (page query.Page, err error) {
	if twin := f[from.Partition]; q.From == query.Devices && q.Match(twin) {
		page.Rows = [][]byte{[]byte(twin)}
	}
	if int(from.Partition)+1 < len(f) {
		page.Next = &query.Cursor{Partition: from.Partition + 1}
	}
	return page, ctx.Err()
}

func newChecker() Checker {
	return Checker{
		Twins: fleet{`{"tags":{"site":"a"}}`, `{"tags":{"site":"b"},"properties":{"reported":{"fw":2}}}`},
		Recent: func(ctx context.Context, _ int, visit func(device.Bag, []byte)) error {
			visit("$.ct=application%2Fjson&$.ce=utf-8&alarm-level=3", []byte(`{"temperature":31}`))
			visit("", []byte(`{"unmarked":1}`))
			visit("", []byte(`{"cut":`))
			return ctx.Err()
		},
	}
}

func TestWarnings(t *testing.T) {
	const none = "matches no device"
	for request, want := range map[Request][]string{
		{Target, "*"}:                                               nil,
		{Target, "tags.site = 'b'"}:                                 nil,
		{Target, "tags.site = 'c'"}:                                 {none},
		{Target, "site = 'a' OR site = 'b'"}:                        {none, "did you mean tags.site?"},
		{Target, "reported.fw IN [2]"}:                              {none, "did you mean properties.reported.fw?"},
		{Target, "temperature > 20"}:                                {none, "the fields of telemetry with latest"},
		{Target, "NOT IS_DEFINED(tags.Site)"}:                       {"no twin has the field tags.Site"},
		{Target, "FROM devices.modules"}:                            {"matches no module"},
		{Confirm, "properties.reported.fw = 3"}:                     nil,
		{Confirm, "properties.reported.comesLater = 3"}:             nil,
		{Confirm, "fw = 3"}:                                         {"did you mean properties.reported.fw?"},
		{Deployment, "tags.site = 'a'"}:                             {"matches no edge gateway"},
		{Query, "SELECT * FROM devices.modules"}:                    nil,
		{Query, "SELECT COUNT() FROM devices WHERE modelId = 'm'"}:  {none},
		{Query, "SELECT TOP 1 site FROM devices ORDER BY site"}:     {"did you mean tags.site?"},
		{Query, "SELECT TOP 1 * FROM devices ORDER BY latest.Site"}: {"no device has the value latest.Site"},
		{Query, "SELECT TOP 1 * FROM devices ORDER BY tags.site"}:   nil,
		{Route, "$body.Temperature > 99 AND Alarm-Level = '1'"}:     nil,
		{Route, "$twin.tags.SITE = 'x' AND $messageId = 'm'"}:       nil,
		{Route, "as_number(alarm-level) > 2"}:                       nil,
		{Route, "temperature > 30"}:                                 {"write $body.temperature"},
		{Route, "alarm-level > 2"}:                                  {"never matches a number"},
		{Route, "$body.temprature > 30"}:                            {"no recent message has the field $body.temprature"},
		{Route, "$body.unmarked = 1"}:                               {"must set the content type"},
		{Route, "$twin.tags.floor = 1"}:                             {"no twin has the field $twin.tags.floor"},
		{EventRoute, "opType = 'updateTwin' AND $body.version > 1"}: nil,
		{EventRoute, "version > -1"}:                                {"$body.version"},
	} {
		if got, err := newChecker().check(t.Context(), request); err != nil || !slices.EqualFunc(got, want, strings.Contains) {
			t.Errorf("%v: got %q, %v; want %q", request, got, err, want)
		}
	}
}

func TestAnUnfinishedSearchWarnsOnlyThatItIsUnfinished(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	for _, request := range []Request{{Target, "tags.x = 1"}, {Route, "$body.x = 1"}, {Route, "$body.x = $twin.tags.x"}} {
		if got, err := newChecker().check(ctx, request); err != nil || len(got) != 1 || !strings.Contains(got[0], "could not be fully checked") {
			t.Errorf("%v: got %q, %v", request, got, err)
		}
	}
}
