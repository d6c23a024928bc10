package builtin

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/gemello/gemello/ingest"
)

// gateway is both ends of a gateway with one module.
type gateway struct {
	ingest.Link
	sessions chan ingest.Session
	answers  chan string

	mu      sync.Mutex
	version int64
}

func (g *gateway) ConnectModule(_ context.Context, _ string, s ingest.Session) (ingest.Link, error) {
	g.sessions <- s
	return g, nil
}

func (g *gateway) Twin(done func([]byte, error)) {
	g.mu.Lock()
	defer g.mu.Unlock()
	done(fmt.Appendf(nil, `{"desired":{"$version":%d},"reported":{"$version":1}}`, g.version), nil)
}

func (g *gateway) setVersion(version int64) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.version = version
}

func (g *gateway) MethodResponse(rid string, status int, payload []byte) {
	g.answers <- fmt.Sprintf("%s %d %s", rid, status, payload)
}

func (g *gateway) Ready(ingest.Feature, bool)           {}
func (g *gateway) Close(ingest.Reason, *ingest.Message) {}

func TestAClientFollowsItsTwinAcrossSessions(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := &gateway{sessions: make(chan ingest.Session, 1), answers: make(chan string, 1), version: 1}
		c := New(Options{Gateway: g, Module: "m", Methods: func(ctx context.Context, name string, payload []byte) (int, []byte) {
			if name == "slow" {
				<-ctx.Done()
			}
			return 200, payload
		}})
		versions := make(chan int64)
		go c.Run(t.Context())
		go func() {
			for twin, err := c.NextDesired(t.Context(), Twin{}); err == nil; twin, err = c.NextDesired(t.Context(), twin) {
				versions <- twin.DesiredVersion
			}
		}()
		want := func(version int64) {
			t.Helper()
			if got := <-versions; got != version {
				t.Fatalf("got the version %d, want %d", got, version)
			}
			synctest.Wait()
		}
		s := <-g.sessions
		want(1)
		g.setVersion(2)
		s.DesiredChanged(2, nil)
		want(2)

		s.Method("1", "slow", nil)
		s.Method("2", "echo", []byte("7"))
		if got := <-g.answers; got != "2 200 7" {
			t.Errorf("the answer is %q", got)
		}

		g.setVersion(3)
		s.Close(ingest.ReasonDisabled)
		<-g.sessions
		want(3)
	})
}
