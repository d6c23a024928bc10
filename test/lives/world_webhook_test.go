//go:build lives

package lives

import (
	"encoding/json"
	"maps"
	"net/http"
	"sync"
)

const webhookAddress = outsideIP + ":8080"

// webhook is the receiver of the owner's sink.
type webhook struct {
	mu     sync.Mutex
	posted map[position]string // the rows
}

// position identifies a record.
type position struct {
	Topic     string
	Partition int32
	Offset    int64
}

func (l *life) startWebhook() {
	l.webhook = &webhook{posted: map[position]string{}}
	listener, err := l.outside.Listen("tcp", webhookAddress)
	l.check(err)
	go func() { l.check(http.Serve(listener, l.webhook)) }()
}

func (w *webhook) ServeHTTP(response http.ResponseWriter, request *http.Request) {
	var post struct {
		position
		Data json.RawMessage
	}
	if err := json.NewDecoder(request.Body).Decode(&post); err != nil {
		http.Error(response, err.Error(), http.StatusServiceUnavailable)
		return
	}

	w.mu.Lock()
	defer w.mu.Unlock()
	w.posted[post.position] = string(post.Data)
}

// rowAt returns the row that was posted for a record, or empty text.
func (w *webhook) rowAt(p position) string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.posted[p]
}

func (w *webhook) snapshot() map[position]string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return maps.Clone(w.posted)
}

// setBack forgets the posts since a snapshot. They are from a log that is gone, whose positions had other rows.
func (w *webhook) setBack(snapshot map[position]string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.posted = maps.Clone(snapshot)
}
