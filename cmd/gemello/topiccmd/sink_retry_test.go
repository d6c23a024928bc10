package topiccmd_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"

	"github.com/gemello/gemello/cmd/gemello/cmdtest"
	"github.com/gemello/gemello/features/delivery/sinkapi"
)

func testSinkRetry(t *testing.T, n *cmdtest.Node) {
	var mu sync.Mutex
	var received string
	broken := true
	receiver := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		mu.Lock()
		defer mu.Unlock()
		if broken {
			w.WriteHeader(http.StatusBadRequest)
		} else {
			received += string(body)
		}
	}))
	defer receiver.Close()
	cmdtest.NewNumberedTopic(t, n.Info.Kafka, "retried", 2).Write(t, 12, 0)
	n.Must(t, "sink", "apply", "picky", "--topic", "retried", "--webhook", receiver.URL, "--from", "start")
	n.AwaitSink(t, "picky", "the warning", func(s sinkapi.Status) bool { return s.Rejecting && s.DeadLetters == 12 })
	n.AwaitStatus(t, "gemello sink retry picky")

	mu.Lock()
	broken = false
	mu.Unlock()
	n.Prints(t, 0, "12 delivered, 0 skipped, 0 expired, 0 rejected again", "sink", "retry", "picky")
	n.Prints(t, 0, "picky: 0 delivered", "sink", "retry", "picky")
	n.AwaitSink(t, "picky", "the end of the warning", func(s sinkapi.Status) bool { return !s.Rejecting && s.DeadLetters == 0 })
	n.Must(t, "sink", "delete", "picky")
	mu.Lock()
	defer mu.Unlock()
	awaitRows(t, func() string { return received }, 0, 12)
}
