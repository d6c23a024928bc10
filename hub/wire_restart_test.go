package hub

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/hub/datadir"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/hub/wiretest"
	"github.com/gemello/gemello/internal/rawmqtt"
)

// survivor is a hub that is killed under clients made by hand.
type survivor struct {
	*wiretest.Client
	data    string
	process *wiretest.Process
}

func newSurvivor(t *testing.T) *survivor {
	t.Helper()
	s := &survivor{data: filepath.Join(t.TempDir(), "data")}
	node := &wiretest.Node{T: t}
	s.start(node)
	s.Client = wiretest.NewClient(node)
	return s
}

func (s *survivor) start(n *wiretest.Node) {
	n.T.Helper()
	s.process = wiretest.StartProcess(n.T, s.data, "")
	var err error
	if n.Info, err = datadir.ReadRunInfo(s.data); err != nil {
		n.T.Fatal(err)
	}
	n.Meet()
	n.T.Cleanup(n.HTTP.CloseIdleConnections)
}

// restart kills the hub and starts it again.
func (s *survivor) restart() {
	s.T.Helper()
	s.process.Kill()
	s.HTTP.CloseIdleConnections()
	s.start(s.Node)
}

// back connects as a device that subscribes to nothing any more, once its partition
// has a core.
func (s *survivor) back(id string) *wiretest.Frames {
	s.T.Helper()
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for deadline := time.Now().Add(hubtest.Patience); ; <-tick.C {
		f := s.Answered(wiretest.Hello{ID: id, Persist: true})
		if f.Code == 0 {
			return f
		}
		f.Conn.Close()
		if time.Now().After(deadline) {
			s.T.Fatalf("%s: CONNACK %d", id, f.Code)
		}
	}
}

const desiredTopic = "$iothub/twin/PATCH/properties/desired/"

// works has a method, a desired change and a command reach the client.
func (s *survivor) works(f *wiretest.Frames, mark string) {
	s.T.Helper()
	called := invoke(s.Client, f.ID, fmt.Sprintf(`{"methodName":"m","payload":%q,"connectTimeoutInSeconds":30,"responseTimeoutInSeconds":30}`, mark))
	m := f.Received()
	if !strings.HasPrefix(m.Topic, "$iothub/methods/POST/m/") || m.Body != fmt.Sprintf("%q", mark) {
		s.T.Fatalf("%s: %q on %s, want a method", f.ID, m.Body, m.Topic)
	}
	f.Publish("$iothub/methods/res/200/?$rid="+ridOf(m.Topic), m.Body)
	if a := <-called; a.Status != 200 || !strings.Contains(a.Body, mark) {
		s.T.Errorf("%s: the method is answered with %d %s", f.ID, a.Status, a.Body)
	}
	path := strings.Replace(f.ID, "/", "/modules/", 1)
	s.Want(200, "PATCH", "/twins/"+path+wiretest.ServiceVersion, fmt.Sprintf(`{"properties":{"desired":{"mark":%q}}}`, mark), "If-Match", wiretest.AnyETag)
	if m := f.Received(); !strings.HasPrefix(m.Topic, desiredTopic) || !strings.Contains(m.Body, mark) {
		s.T.Errorf("%s: %q on %s, want a desired change", f.ID, m.Body, m.Topic)
	}
	s.Command(f.ID, fmt.Sprintf(`{"body":%q}`, mark))
	if m := f.Received(); m.Body != mark || m.QoS() != 1 {
		s.T.Errorf("%s: %+v, want a command", f.ID, m)
	}
	// A PUBACK gets no answer. If the hub were killed before reading it, the command would rightly come again.
	hubtest.Eventually(s.T, "the completion of the command", func() bool {
		var queue struct{ Commands []any }
		if err := json.Unmarshal([]byte(s.Must("GET", "/devices/"+path+"/commands", "")), &queue); err != nil {
			s.T.Fatal(err)
		}
		return len(queue.Commands) == 0
	})
}

// Devices whose SDK keeps its session do not subscribe again when they are back.
func TestARestartIsNoEventForADevice(t *testing.T) {
	t.Parallel()
	s := newSurvivor(t)
	for _, id := range []string{"d", "d/m"} {
		s.Device(id)
		f := s.back(id)
		if f.Present {
			t.Errorf("%s: a new session is present", id)
		}
		commands := commandsOf("d")
		if id != "d" {
			commands = "devices/d/modules/m/messages/devicebound/"
		}
		f.Subscribe(1, "$iothub/methods/POST/#", "$iothub/twin/PATCH/properties/desired/#", commands+"#")
		s.works(f, "before")
		s.Command(id, `{"body":"unacknowledged"}`)
		first := f.Expect(3)
		packetOf := func(p rawmqtt.Packet) uint16 {
			return binary.BigEndian.Uint16(p.Body[2+int(binary.BigEndian.Uint16(p.Body)):])
		}
		if first.First != 0x32 {
			t.Errorf("%s: PUBLISH %x", id, first.First)
		}
		for i := range 3 {
			if i == 1 {
				f.Conn.Close()
			} else {
				s.restart()
			}
			f = s.back(id)
			if !f.Present {
				t.Errorf("%s: the session is gone", id)
			}
			p := f.Expect(3)
			for strings.Contains(string(p.Body), desiredTopic) { // a change may come twice
				p = f.Expect(3)
			}
			if p.First != 0x3a || packetOf(p) != packetOf(first) || !strings.HasSuffix(string(p.Body), "unacknowledged") {
				t.Fatalf("%s: PUBLISH %x %q, want %q again", id, p.First, p.Body, first.Body)
			}
		}
		if id == "d" {
			var queue struct{ Commands []struct{ DeliveryCount int } }
			if err := json.Unmarshal([]byte(s.Must("GET", "/devices/d/commands", "")), &queue); err != nil {
				t.Fatal(err)
			}
			if len(queue.Commands) != 1 || queue.Commands[0].DeliveryCount != 1 {
				t.Errorf("queued %+v, want one command that was delivered once", queue)
			}
		}
		id := packetOf(first)
		f.Send([]byte{0x40, 2, byte(id >> 8), byte(id)})
		s.works(f, "after")
		f.Leave()
	}
}

// A client that was told that its session is a new one has no other after a crash,
// nor has a device that was made again.
func TestWhatHasEndedStaysEnded(t *testing.T) {
	t.Parallel()
	s := newSurvivor(t)
	for _, tt := range []struct {
		rule string
		end  func(id string)
	}{
		{"clean session", func(id string) {
			if f := s.Connect(wiretest.Hello{ID: id}); f.Present {
				t.Error("a clean session has a past")
			}
		}},
		{"made again", func(id string) {
			s.Want(204, "DELETE", "/devices/"+id+wiretest.ServiceVersion, "", "If-Match", wiretest.AnyETag)
			s.Device(id)
		}},
	} {
		for _, killed := range []bool{true, false} {
			t.Run(fmt.Sprintf("%s, killed %v", tt.rule, killed), func(t *testing.T) {
				id := fmt.Sprintf("%s-%v", strings.Fields(tt.rule)[0], killed)
				s.Device(id)
				f := s.back(id)
				f.Subscribe(1, "$iothub/methods/POST/#")
				f.Leave()
				tt.end(id)
				if killed {
					s.restart()
				}
				if f = s.back(id); f.Present {
					t.Error("the session is present")
				}
				a := s.Ask("POST", "/twins/"+id+"/methods"+wiretest.ServiceVersion, `{"methodName":"m","responseTimeoutInSeconds":30}`)
				if a.Status != 404 {
					t.Errorf("a method of a client that has not subscribed: %d %s", a.Status, a.Body)
				}
				f.Leave()
			})
		}
	}
}
