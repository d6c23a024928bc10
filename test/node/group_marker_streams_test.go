package node

import (
	"fmt"
	"strings"
	"time"

	"github.com/gemello/gemello/hub/wiretest"
	"github.com/gemello/gemello/internal/rawmqtt"
)

// lastWords is what a device of the group says after everything else has happened. A stream that has
// delivered them has nothing earlier left, so the test need not wait for what must not come.
const lastWords = "the-end"

// openFeed is a stream of the admin API that was opened before the other devices existed.
type openFeed struct {
	role, request string
	until         string // a text in the last event that the test reads
	lines         *eventStream
	opened        time.Time
	stalls        *stallWatch
}

func (r *markerRig) openFeeds() (feeds []openFeed) {
	live := func(follow string) string { return `POST live {"follow":{"f":` + follow + `}}` }
	const refused = `"error"`
	requests := map[string]string{
		live(`{"query":"SELECT * FROM devices"}`):                           lastWords,
		`POST query {"query":"SELECT * FROM devices"}`:                      lastWords,
		live(`{"topic":"gemello.device-log","last":100}`):                   lastWords,
		"GET topics/gemello.device-log/records?from=start&follow=true":      lastWords,
		live(`{"status":true}`):                                             `"statistics"`,
		live(`{"pipeline":"p"}`):                                            refused,
		live(`{"metrics":["gemello_ingest_messages_total"],"scope":"hub"}`): refused,
	}
	for _, topic := range topicsWithDevices() {
		if topic != "gemello.device-log" {
			requests[live(fmt.Sprintf(`{"topic":%q,"last":100}`, topic))] = refused
		}
	}
	stalls := watchForStalls(r.Node)
	for request, until := range requests {
		for _, role := range limitedRoles() {
			feeds = append(feeds, openFeed{role, request, until, openEventStream(r.Node, r.secrets[role], request), time.Now(), stalls})
		}
	}
	return feeds
}

func (r *markerRig) wantCleanFeeds(feeds []openFeed) {
	r.Must("PATCH", "/twins/"+insider, fmt.Sprintf(`{"tags":{"note":%q}}`, lastWords))
	r.Message(insider, fmt.Sprintf(`{"note":%q}`, lastWords))
	for _, f := range feeds {
		last := ""
		for reopened := 0; !strings.Contains(last, f.until) && !strings.Contains(last, `"error"`) && f.lines.Scan(); {
			last = f.lines.Text()
			r.wantNoMarker(f.role, f.request, last)
			// A node that has stalled for 5 seconds must end the stream. The next stream begins with the same records.
			if strings.Contains(last, "the devices of your group are not known") && f.stalls.stalledSince(f.opened) && reopened < 10 {
				f.lines, last = openEventStream(r.Node, r.secrets[f.role], f.request), ""
				f.opened = time.Now()
				reopened++
			}
		}
		if !strings.Contains(last, f.until) {
			r.T.Errorf("%s: %s ends with %.300s (%v)", f.role, f.request, last, f.lines.Err())
		}
	}
}

// subscriber is a limited user's connection to the MQTT broker.
type subscriber struct {
	role string
	*wiretest.Frames
}

func (r *markerRig) subscribe(h wiretest.Hello, role string, filters ...string) subscriber {
	h.User, h.Password = "a-"+role, r.secrets[role]
	s := subscriber{role, r.Connect(h)}
	if len(filters) > 0 {
		s.Subscribe(1, filters...)
	}
	return s
}

// subscribeToEverything returns subscribers that are connected, and leaves a persistent session for each user.
func (r *markerRig) subscribeToEverything() (subscribers []subscriber) {
	for _, role := range limitedRoles() {
		r.subscribe(wiretest.Hello{ID: "away", Persist: true}, role, "#").Leave()
		subscribers = append(subscribers,
			r.subscribe(wiretest.Hello{ID: "all"}, role, "#", "$SYS/#", "$iothub/#", "devices/#", "+/state"),
			r.subscribe(wiretest.Hello{ID: "shared"}, role, "$share/"+role+"/#"))
	}
	return subscribers
}

func (r *markerRig) useMQTT(subscribers []subscriber) {
	for _, role := range limitedRoles() {
		// Each attempt gets a connection of its own, because the broker may answer by closing the connection.
		for _, topic := range []string{outsider + "/set", outsider + "/state", "cmnd/" + outsider + "/x", wiretest.EventsOf(outsider), insider + "/set"} {
			s := r.subscribe(wiretest.Hello{ID: outsider}, role)
			s.Send(wiretest.PublishPacket(rawmqtt.Retain, topic, 0, "from-user"))
			s.Leave()
		}
		will := r.Answered(wiretest.Hello{ID: "will", User: "a-" + role, Password: r.secrets[role], Will: outsider + "/set", WillBody: "from-user"})
		_ = will.Conn.Close()
		// These get the retained messages, and the messages that have waited in a session.
		subscribers = append(subscribers, r.subscribe(wiretest.Hello{ID: "late"}, role, "#"), r.subscribe(wiretest.Hello{ID: "away", Persist: true}, role))
	}
	witness := r.subscribe(wiretest.Hello{ID: "witness"}, "admin", "+/lwt")
	r.Device(marker + "-dying")
	_ = r.plug(marker + "-dying").Conn.Close()
	r.wantMessages(witness.Frames, marker+"-dying/lwt=gone")

	publishAll(r.plugs[insider], false, insider+"/last="+lastWords)
	for _, s := range subscribers {
		for m := s.Received(); m.Body != lastWords; m = s.Received() {
			r.wantNoMarker(s.role, "the MQTT client "+s.ID, m.Topic+" "+m.Body)
		}
	}
	publishAll(witness.Frames, false, outsider+"/set=from-admin")
	r.wantMessages(r.plugs[outsider], outsider+"/set=from-admin")
}
