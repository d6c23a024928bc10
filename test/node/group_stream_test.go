package node

import (
	"bufio"
	"context"
	"net/http"
	"strings"
	"time"

	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/hub/wiretest"
)

// eventStream has the lines of a response that stays open while a test does other things. Only the time
// that the test spends waiting for lines is limited, so a slow test does not lose the stream.
type eventStream struct {
	*bufio.Scanner
	cancel context.CancelFunc
	waited time.Duration
}

// openEventStream sends a request of the form "METHOD path body" to the admin API.
func openEventStream(n *wiretest.Node, secret, request string) *eventStream {
	n.T.Helper()
	parts := append(strings.SplitN(request, " ", 3), "")
	ctx, cancel := context.WithCancel(n.T.Context())
	n.T.Cleanup(cancel)
	q, err := http.NewRequestWithContext(ctx, parts[0], n.Info.Admin+"/api/v1/"+parts[1], strings.NewReader(parts[2]))
	if err != nil {
		n.T.Fatal(err)
	}
	q.Header = http.Header{"Authorization": {"Bearer " + secret}, "Accept": {"text/event-stream"}}
	defer time.AfterFunc(hubtest.Patience, cancel).Stop()
	client := http.Client{Transport: n.HTTP.Transport} // the timeout of n.HTTP includes reading the body
	response, err := client.Do(q)
	if err != nil {
		n.T.Fatal(err)
	}
	n.T.Cleanup(func() { _ = response.Body.Close() })
	return &eventStream{Scanner: bufio.NewScanner(response.Body), cancel: cancel}
}

// Scan waits for the next line. It adds up the waits, because heartbeats keep a silent stream alive.
func (s *eventStream) Scan() bool {
	began := time.Now()
	defer time.AfterFunc(hubtest.Patience-s.waited, s.cancel).Stop()
	ok := s.Scanner.Scan()
	s.waited += time.Since(began)
	return ok
}
