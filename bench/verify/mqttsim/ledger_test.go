package mqttsim

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
)

// published returns a ledger with one stream, of which all messages but the last are acknowledged.
func published(messages int) (*ledger, *stream) {
	l := &ledger{}
	s := l.addStream("tele/a")
	for n := range messages {
		l.send(s, n, func() bool { return true })
		if n > 0 {
			l.acknowledged(s)
		}
	}
	return l, s
}

func faultsOf(v *Verdict) string {
	var all []string
	for _, f := range []struct {
		n    int
		name string
	}{{v.Lost, "lost"}, {v.OutOfOrder, "out of order"}, {v.Wrong, "wrong"}, {v.WrongRetained, "retained"}, {v.LostWills, "wills"}} {
		if f.n > 0 {
			all = append(all, fmt.Sprint(f.n, " ", f.name))
		}
	}
	return strings.Join(all, ", ")
}

func TestArrivalsAreJudged(t *testing.T) {
	for name, c := range map[string]struct {
		arrivals, prefix string
		group, waits     bool
		want             string
	}{
		"all":                    {arrivals: "0 1 2"},
		"unacknowledged as well": {arrivals: "0 1 2 3"},
		"repeats":                {arrivals: "0 1 0 1 2 1"},
		"a gap":                  {arrivals: "0 2", want: "1 lost"},
		"no end":                 {arrivals: "0", waits: true, want: "2 lost"},
		"swapped":                {arrivals: "0 2 1", want: "1 out of order"},
		"swapped in a group":     {arrivals: "0 2 1", group: true},
		"a gap in a group":       {arrivals: "0 2", group: true, waits: true, want: "1 lost"},
		"never sent":             {arrivals: "0 1 2 4 -1 x gone", want: "4 wrong"},
		"not subscribed":         {prefix: "site/"},
		"outside the filter":     {arrivals: "0", prefix: "site/", want: "1 wrong"},
	} {
		l, s := published(4)
		in := l.addInbox("in", c.prefix, !c.group)
		for payload := range strings.FieldsSeq(c.arrivals) {
			l.arrived(in, s.topic(0), payload)
		}
		waits := !l.decided(false)
		l.judge(waits, false)
		if v := l.result(); faultsOf(v) != c.want || waits != c.waits || v.Passed() != (c.want == "") {
			t.Errorf("%s: got %q and waits=%t, want %q: %q", name, faultsOf(v), waits, c.want, v.Findings)
		}
	}
}

func TestAMessageOnAnotherTopicIsWrong(t *testing.T) {
	l, s := published(2)
	l.arrived(l.addInbox("in", "", true), s.topic(perTopic), "0")
	if got := faultsOf(l.result()); got != "1 wrong" {
		t.Errorf("got %q", got)
	}
}

func TestEverySubscriberNeedsTheWillsThatItsFilterMatches(t *testing.T) {
	l := &ledger{}
	first, _, _ := l.addInbox("first", "", true), l.addInbox("second", "tele/", true), l.addInbox("other", "site/", true)
	l.expectWill("tele/m/will")
	l.arrived(first, "tele/m/will", willPayload)
	if !l.decided(false) || l.decided(true) {
		t.Error("only the last check must wait for wills")
	}
	l.judge(true, true)
	if v := l.result(); faultsOf(v) != "1 wills" || !strings.HasPrefix(v.Findings[0], "second") {
		t.Errorf("got %q", v.Findings)
	}
}

func TestRetainedMessagesAreJudged(t *testing.T) {
	const acked = perTopic*topicsPerPublisher + 2 // the first topic is in use again
	for name, c := range map[string]struct {
		edit func(map[string]string)
		want string
	}{
		"the last ones": {func(map[string]string) {}, ""},
		"an older one":  {func(m map[string]string) { m["tele/a/0"] = strconv.Itoa(perTopic - 1) }, "1 retained"},
		"one missing":   {func(m map[string]string) { delete(m, "tele/a/1") }, "1 retained"},
		"one too many":  {func(m map[string]string) { m["tele/b/0"] = "0" }, "1 retained"},
	} {
		got := map[string]string{"tele/a/0": strconv.Itoa(acked - 1)}
		for i := 1; i < topicsPerPublisher; i++ {
			got["tele/a/"+strconv.Itoa(i)] = strconv.Itoa((i+1)*perTopic - 1)
		}
		c.edit(got)
		l, _ := published(acked + 1)
		l.judgeRetained("n1", got)
		if v := l.result(); faultsOf(v) != c.want {
			t.Errorf("%s: got %q", name, v.Findings)
		}
	}
}
