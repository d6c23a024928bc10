package mqtt

import "testing"

func TestSilentConnectionsKeepNoDeviceOut(t *testing.T) {
	f := start(t, Limits{Handshakes: 3})
	var silent []*client
	for range 3 {
		silent = append(silent, f.dial())
	}
	f.eventually("the handshakes", func() bool { return f.metric("pending_handshakes") == 3 })
	c := f.dial()
	c.Send(hello{}.packet())
	c.Expect(typeConnack)
	f.eventually("the end of one that is silent", func() bool { return f.metric("connects_total", "replaced") == 1 })
	for _, s := range silent {
		s.Conn.Close()
	}
}
