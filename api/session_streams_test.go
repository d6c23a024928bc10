package api

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/gemello/gemello/device"
)

// endlessTopics follows a topic until the client goes.
type endlessTopics struct {
	*fakeTopics
	began chan struct{}
}

func (e endlessTopics) Tail(ctx context.Context, _ TailRequest, _ func(*TopicRecord) error) error {
	close(e.began)
	<-ctx.Done()
	return device.ErrUnavailable
}

// A stream goes on for hours under its session, and ends at once when somebody signs out.
func TestStreamsEndWithTheirSession(t *testing.T) {
	topics := endlessTopics{&fakeTopics{}, make(chan struct{})}
	b := newConsoleBench(t, func(o *AdminOptions) { o.Topics = topics })
	p := b.signIn()
	r := httptest.NewRequest(http.MethodGet, "/api/v1/topics/t/records?follow=true", nil)
	r.Host = "localhost:7080"
	r.Header.Set("Cookie", p.cookie)
	r.Header.Set("x-gemello-session", p.key)
	done := make(chan string)
	go func() {
		w := httptest.NewRecorder()
		b.admin.ServeHTTP(w, r)
		done <- strings.TrimSpace(fmt.Sprint(w.Code, " ", w.Body))
	}()
	<-topics.began
	p.wantOpen(true)
	if w := p.call("DELETE", "/api/v1/session", ""); w.Code != 204 {
		t.Fatalf("sign out: %d %s", w.Code, w.Body)
	}
	select {
	case got := <-done:
		if !strings.Contains(got, "the console session has expired") {
			t.Errorf("the stream ended with %s", got)
		}
	case <-time.After(time.Minute):
		t.Fatal("the stream goes on after its session")
	}
}
