package pubsubapi

import (
	"encoding/base64"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/api/apitest"
	"github.com/gemello/gemello/features/pubsub/router"
	"github.com/gemello/gemello/ingest"
	"github.com/gemello/gemello/ingest/mqtt/bus"
	"github.com/gemello/gemello/internal/users"
)

func TestWithoutTheBrokerTheRoutesSayHowToTurnItOn(t *testing.T) {
	off := serve(t, Options{})
	apitest.Expect(t, off.As(apitest.Token, "GET", "mqtt", ""), 200, `"enabled":false`, "mqtt.broker")
	for _, path := range []string{"mqtt/clients", "mqtt/topics", "mqtt/messages"} {
		apitest.Expect(t, off.As(apitest.Token, "GET", path, ""), 501, "mqtt.broker")
	}
	starting := serve(t, Options{Router: func() *router.Router { return nil }})
	apitest.Expect(t, starting.As(apitest.Token, "GET", "mqtt", ""), 200, `"enabled":true`, "is starting")
	apitest.Expect(t, starting.As(apitest.Token, "POST", "mqtt/publish", `{"topic":"a"}`), 503, "is starting")
}

func TestBadRequestsChangeNothing(t *testing.T) {
	g := newRig(t)
	for body, want := range map[string]string{
		`{}`:                            "topic",
		`{"topic":"a/#"}`:               "#",
		`{"topic":"$iothub/twin/GET/"}`: "Azure",
		`{"topic":"a","qos":256}`:       "qos is 256",
		`{"topic":"a","retain":true,"payload":"x"}`:    "unknown field",
		`{"topic":"a","body":"x","bodyBase64":"AA=="}`: "only one",
		`{"topic":"a","bodyBase64":"!"}`:               "",
	} {
		apitest.Expect(t, g.admin("POST", "mqtt/publish", body), 400, want)
	}
	apitest.Expect(t, g.admin("POST", "mqtt/publish", `{"topic":"a","body":"`+strings.Repeat("x", ingest.MaxMessage+1)+`"}`), 413)
	for _, line := range []string{
		"GET mqtt/topics?filter=a%2B", "GET mqtt/topics?payloadBytes=-1", "GET mqtt/topics?retained=1", "GET mqtt/messages?position=x",
		"GET mqtt/clients?state=away", "GET mqtt/clients?after=!", "GET mqtt/clients?device=a&user=b",
		"DELETE mqtt/clients", "DELETE mqtt/clients?user=a", "DELETE mqtt/clients?device=a&clientId=b", "DELETE mqtt/retained",
	} {
		method, path, _ := strings.Cut(line, " ")
		apitest.Expect(t, g.admin(method, path, ""), 400)
	}
	if page := get[Topics](g, apitest.Token, "mqtt/topics"); len(page.Topics)+len(g.audited) > 0 {
		t.Errorf("topics %v, audited %q", page.Topics, g.audited)
	}
}

// bodies returns each message as TOPIC=BODY.
func bodies(messages []Message) string {
	var all []string
	for _, m := range messages {
		all = append(all, m.Topic+"="+m.Body+base64.StdEncoding.EncodeToString(m.BodyBase64))
	}
	return strings.Join(all, " ")
}

// topics reads all pages of a list, and returns each topic as TOPIC=BODY, with a ! if it is retained.
func (g *rig) topics(secret, query string) string {
	var all []string
	for after := ""; ; {
		page := get[Topics](g, secret, "mqtt/topics?"+query+"&after="+url.QueryEscape(after))
		for _, topic := range page.Topics {
			all = append(all, bodies([]Message{topic.Message})+map[bool]string{true: "!"}[topic.Retained])
		}
		if after = page.Next; after == "" {
			return strings.Join(all, " ")
		}
	}
}

func TestTopicsHaveTheirLastMessages(t *testing.T) {
	g := newRig(t)
	for _, body := range []string{
		`{"topic":"b/2","body":"old","retain":true}`, `{"topic":"b/2","body":"new","qos":2}`,
		`{"topic":"a","bodyBase64":"/wAB","retain":true}`, `{"topic":"b/1","body":"äöü"}`, `{"topic":"$own","body":"1","retain":true}`,
		`{"topic":"c","body":"1","retain":true}`, `{"topic":"c","retain":true}`,
	} {
		apitest.Expect(t, g.admin("POST", "mqtt/publish", body), 204)
	}
	g.publish(bus.Message{Topic: "expired", Payload: []byte("1"), Retain: true, Expires: true, Expiry: 60})
	const all = "$own=1! a=/wAB! b/1=äöü b/2=new! c="
	for query, want := range map[string]string{
		"": all, "limit=1": all, "limit=2": all,
		"retained=true&limit=1":       "$own=1! a=/wAB! b/2=old!",
		"filter=b/%2B&payloadBytes=3": "b/1=ä b/2=new!",
		"filter=%2B&payloadBytes=1":   "a=/w==! c=",
	} {
		if got := g.topics(apitest.Token, query); got != want {
			t.Errorf("%s: got %q, want %q", query, got, want)
		}
	}
	apitest.Expect(t, g.admin("GET", "mqtt", ""), 200, `"retained":4`, "retainedBytes")
	if len(g.audited) != 7 || g.audited[0] != "publish mqtt/topics/b/2" {
		t.Errorf("audited %q", g.audited)
	}
}

func TestMessagesAreFollowedByPosition(t *testing.T) {
	g := newRig(t)
	g.publish(bus.Message{Topic: "before"})
	start := get[Topics](g, apitest.Token, "mqtt/topics").Position
	for i, topic := range []string{"a", "b", "a", "a", "b"} {
		g.publish(bus.Message{Topic: topic, Payload: fmt.Append(nil, i), Retain: i == 2})
	}
	for query, want := range map[string]string{
		"": "a=0 b=1 a=2 a=3 b=4", "limit=2": "a=0 b=1 a=2 a=3 b=4", "filter=b": "b=1 b=4", "latest=true": "a=2 a=3 b=4",
	} {
		var got []Message
		for page := (Messages{Position: start, More: true}); page.More; {
			page = get[Messages](g, apitest.Token, fmt.Sprintf("mqtt/messages?position=%d&%s", page.Position, query))
			got = append(got, page.Messages...)
		}
		if bodies(got) != want {
			t.Errorf("%s: got %q, want %q", query, bodies(got), want)
		}
	}
	if page := get[Messages](g, apitest.Token, "mqtt/messages"); len(page.Messages) > 0 || page.Skipped || page.Position != start+5 {
		t.Errorf("from the present: %+v", page)
	}
	if page := get[Messages](g, apitest.Token, "mqtt/messages?position=999999"); !page.Skipped || page.Position != start+5 {
		t.Errorf("from a position of another log: %+v", page)
	}
}

func TestPagesAreBoundedInBytes(t *testing.T) {
	g := newRig(t)
	start := get[Messages](g, apitest.Token, "mqtt/messages").Position
	for i := range 12 {
		g.publish(bus.Message{Topic: fmt.Sprint("large/", i), Payload: slices.Repeat([]byte("x"), ingest.MaxMessage)})
	}
	const most = maxPageBytes/ingest.MaxMessage + 1
	if page := get[Topics](g, apitest.Token, "mqtt/topics"); len(page.Topics) > most || page.Next == "" {
		t.Errorf("%d topics, next %q", len(page.Topics), page.Next)
	}
	if page := get[Messages](g, apitest.Token, fmt.Sprint("mqtt/messages?position=", start)); len(page.Messages) > most || !page.More {
		t.Errorf("%d messages, more %v", len(page.Messages), page.More)
	}
}

func TestAViewerSeesWhatItsRightsGive(t *testing.T) {
	g := newRig(t)
	limited := g.CreateUser("lim", users.Viewer, "temperature")
	follow := fmt.Sprint("mqtt/messages?position=", get[Messages](g, limited, "mqtt/messages").Position)
	g.publish(bus.Message{Topic: "open/a", Payload: []byte("1"), Retain: true}, bus.Message{Topic: "closed/a", Payload: []byte("2"), Retain: true})
	for readable, want := range map[string]string{"open/#": "open/a=1", "nothing": ""} {
		g.rights.readable = readable
		if got := strings.TrimSuffix(g.topics(limited, "limit=1"), "!"); got != want {
			t.Errorf("topics with the right %s: %q", readable, got)
		}
		apitest.Expect(t, g.As(limited, "GET", follow, ""), 200, `!"from"`)
		if got := bodies(get[Messages](g, limited, follow).Messages); got != want {
			t.Errorf("messages with the right %s: %q", readable, got)
		}
	}
	apitest.Expect(t, g.As(limited, "GET", "mqtt", ""), 200, "!usage", "!sessions")
	if g.rights.held != 0 {
		t.Errorf("%d grants were not released", g.rights.held)
	}
}

func TestRetainedMessagesAreClearedInSteps(t *testing.T) {
	g := newRig(t)
	all := []bus.Message{{Topic: "old/stays/too", Payload: []byte("1"), Retain: true}}
	for i := range maxCleared + 1 {
		all = append(all, bus.Message{Topic: fmt.Sprintf("old/%05d", i), Payload: []byte("1"), Retain: true})
	}
	g.publish(all...)
	apitest.Expect(t, g.admin("DELETE", "mqtt/retained?filter=old/%2B", ""), 200, `{"cleared":5000,"next":"old/04999"}`)
	apitest.Expect(t, g.admin("DELETE", "mqtt/retained?filter=old/%2B&after=old/04999", ""), 200, `{"cleared":1}`)
	if got := g.topics(apitest.Token, "retained=true"); got != "old/stays/too=1!" || g.audited[0] != "delete mqtt/retained/old/+" {
		t.Errorf("left %.200q, audited %q", got, g.audited)
	}
}
