package peer

import (
	"context"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gemello/gemello/ingest/amqp/codec"
)

func TestTheFirstClientOfALongIdleNodeStaysConnected(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := New("test", Options{Handler: func(*Conn, string) Handler { return taker{} }})
		<-time.After(time.Hour)
		here, there := net.Pipe()
		defer func() {
			here.Close()
			if err := s.Shutdown(context.Background()); err != nil {
				t.Error(err)
			}
		}()
		s.ServeConn(there, "amqp")
		c := (&client{t, here, s}).open()
		synctest.Wait()
		s.sweep()
		c.send(1, &codec.Begin{RemoteChannel: -1, IncomingWindow: 100})
		c.want(&codec.Begin{})
	})
}
