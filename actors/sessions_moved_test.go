package actors_test

import (
	"fmt"
	"testing"

	"github.com/gemello/gemello/actors"
	"github.com/gemello/gemello/actors/deviceactor"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/persistence/logtest"
)

// resumeHook runs a waiting function just before an actor is told to resume a session.
type resumeHook struct {
	actors.Cluster
	before chan func()
}

func (c resumeHook) Send(id string, m any) error {
	if actors.IsResume(m) {
		select {
		case f := <-c.before:
			f()
		default:
		}
	}
	return c.Cluster.Send(id, m)
}

// twinWatcher is a session that reports desired property changes and its own end.
type twinWatcher struct {
	*phone
	events chan string
}

func (w twinWatcher) Close(reason string)              { w.events <- reason }
func (w twinWatcher) DesiredChanged(v int64, _ []byte) { w.events <- fmt.Sprint("version ", v) }

func TestADesiredChangeWhileASessionResumesIsNotLost(t *testing.T) {
	for late, want := range map[bool]string{false: "version 2", true: deviceactor.ClosedMoved} {
		t.Run(fmt.Sprint("late=", late), func(t *testing.T) {
			t.Parallel()
			before, ref := make(chan func(), 1), device.Ref{Device: "d"}
			log, server := logtest.Start(t, logtest.Options{Remote: true})
			s := &hubtest.Cluster{T: t, Addr: server.Addr(), Log: log, Nodes: map[string]*actors.Node{}}
			s.Wrap = func(c actors.Cluster) actors.Cluster { return resumeHook{c, before} }
			n := s.Start("a", t.TempDir())
			s.Put(n, ref.Device)
			hubtest.Eventually(t, "the end of the takeover", func() bool { return !n.IsGathering(n.PartitionOf(ref.Device)) })
			w, session := twinWatcher{newPhone(), make(chan string, 8)}, newSession(n, 0)
			if err := n.Attach(t.Context(), ref, deviceactor.Attachment{ID: session, Client: checked{w, anyCredential}}); err != nil {
				t.Fatal(err)
			}
			before <- func() {
				// The second patch returns only after the notice of the first patch was sent.
				for _, body := range []string{`{"properties":{"desired":{"on":true}}}`, `{"tags":{"a":1}}`} {
					if _, err := n.PatchTwin(t.Context(), device.TwinChange{DeviceID: ref.Device, Body: []byte(body)}); err != nil {
						t.Error(err)
					}
				}
			}
			if err := n.ResumeAsNewOwner(t.Context(), ref, session, late); err != nil {
				t.Fatal(err)
			}
			if got := await(t, w.events, "the change or the end of the connection"); got != want {
				t.Errorf("the device got %q, want %q", got, want)
			}
		})
	}
}
