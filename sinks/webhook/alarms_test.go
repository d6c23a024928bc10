package webhook

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gemello/gemello/sinks"
	"github.com/gemello/gemello/sinks/definition"
	"github.com/gemello/gemello/sinks/sinktest"
)

func alarmRecord(i int) sinks.Record {
	return sinks.Record{Offset: int64(i), Value: fmt.Appendf(nil,
		`{"rule":"hot","key":"d%d","state":"raised","severity":"major","notify":["test"],"values":{"t":31}}`, i)}
}

// alarmSink returns an alarm sink whose receiver answers with the result of receive.
func alarmSink(t *testing.T, d definition.Sink, receive func(body string) int) sinks.Sink {
	t.Helper()
	receiver := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		w.WriteHeader(receive(string(body)))
	}))
	t.Cleanup(receiver.Close)
	d.Alarms, d.Webhook = true, receiver.URL
	s, err := NewSink(d, SinkOptions{Private: true, Console: "http://c"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Close)
	return s
}

func TestAlarmsThatChangeTogetherAreFewPosts(t *testing.T) {
	const fields, text = `{{key}} {{state}} {{values.t}} {{$count}} {{$link}}`, `{"text": "{{$text}}"}`
	for _, c := range []struct {
		name          string
		d             definition.Sink
		alarms, posts int
		want          string // in the last post
	}{
		{"a few rows", definition.Sink{}, 3, 3, `"subject":"[major] hot raised for d2","link":"http://c/#/alarms?rule=hot&key=d2","data":{"rule":"hot"`},
		{"all rows of a burst", definition.Sink{}, 200, 1, `"offset":199,"link":"http://c/#/alarms?rule=hot&key=d199","data":{"rule":"hot","key":"d199"`},
		{"fields", definition.Sink{Template: fields}, 2, 2, "d1 raised 31 1 http://c/#/alarms?rule=hot&key=d1"},
		{"fields of a burst", definition.Sink{Template: fields, ConsoleURL: "https://x/"}, 200, 1, "d0 and 199 more raised 31 200 https://x/#/alarms?rule=hot"},
		{"separate", definition.Sink{Template: fields, Separate: true}, 20, 20, "d19 raised"},
		{"text", definition.Sink{Template: text}, 2, 1, `{"text": "[major] hot: 2 alarms raised\n\n[major] hot: 2 raised\n`},
	} {
		t.Run(c.name, func(t *testing.T) {
			posts := make(chan string, c.alarms)
			s := alarmSink(t, c.d, func(body string) int { posts <- body; return http.StatusOK })
			w, _ := s.Open(t.Context(), sinks.Partition{Sink: "test"})
			b := sinks.Batch{Next: int64(c.alarms)}
			for i := range c.alarms {
				b.Records = append(b.Records, new(alarmRecord(i)))
			}
			if err := w.Write(t.Context(), b); err != nil {
				t.Fatal(err)
			}
			delivered, _, err := w.(sinks.Flusher).Flush(t.Context(), time.Now().Add(time.Minute))
			if err != nil || delivered != b.Next || len(posts) != c.posts {
				t.Fatalf("delivered %d in %d posts: %v", delivered, len(posts), err)
			}
			var last string
			for range c.posts {
				last = <-posts
			}
			if !strings.Contains(last, c.want) || c.d.Template != fields && !json.Valid([]byte(last)) {
				t.Errorf("the last post is %.1000s", last)
			}
		})
	}
}

func TestTheTemplateOfAnAlarmSinkIsChecked(t *testing.T) {
	s := alarmSink(t, definition.Sink{Template: "{{rule}} {{temperature}}"}, nil)
	if w := s.(sinks.Warner).Warnings(); len(w) != 1 || !strings.Contains(w[0], "an alarm event has no column for the template's {{temperature}};") {
		t.Errorf("got the warnings %q", w)
	}
	if _, err := NewSink(definition.Sink{Webhook: "https://example.com", Template: "{{$link}}"}, SinkOptions{}); err == nil {
		t.Error("a sink without alarms accepts {{$link}}")
	}
}

func TestARejectedAlarmIsADeadLetterThatCanBeRetried(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	var repaired atomic.Bool
	s := alarmSink(t, definition.Sink{Separate: true}, func(body string) int {
		if strings.Contains(body, `"d1"`) && !repaired.Load() {
			return http.StatusBadRequest
		}
		return http.StatusOK
	})
	env := sinktest.NewEnv(t)
	env.Commit(t, alarmRecord(0), alarmRecord(1), alarmRecord(2))
	worker := sinktest.Start(t, env.Options(s))
	if status := worker.AwaitIdle(t); status.Delivered != 2 || status.DeadLetters != 1 {
		t.Fatalf("got the status %+v", status)
	}
	repaired.Store(true)
	worker.Retry(t, definition.RetryCounts{Delivered: 1})
}

func TestADevicesTextCannotPingAChatOrHideItsAlarm(t *testing.T) {
	key := "<<!channel> @here <@U1> [a](b) x@y.example " + strings.Repeat("温", 70)
	record := sinks.Record{Value: fmt.Appendf(nil,
		`{"rule":"hot","key":%q,"state":"raised","notify":["test"],"values":{"a":%[2]q,"b":%[2]q,"c":%[2]q,"d":%[2]q,"e":%[2]q}}`, key, strings.Repeat("x", 190))}
	posts := make(chan string, 2)
	s := alarmSink(t, definition.Sink{Template: "- {{$text}}"}, func(body string) int {
		if posts <- body; strings.Contains(body, "温") {
			return http.StatusBadRequest
		}
		return http.StatusOK
	})
	w, _ := s.Open(t.Context(), sinks.Partition{Sink: "test"})
	if err := w.Write(t.Context(), sinks.Batch{Next: 1, Records: []*sinks.Record{&record}}); err != nil {
		t.Fatal(err)
	}
	if _, _, err := w.(sinks.Flusher).Flush(t.Context(), time.Now().Add(time.Minute)); err != nil || len(posts) != 2 {
		t.Fatalf("got %d posts: %v", len(posts), err)
	}
	full, brief := <-posts, <-posts
	for _, markup := range []string{"<!", "@here", "<@", "]("} {
		if strings.Contains(full, markup) {
			t.Errorf("the post has %s", markup)
		}
	}
	if len(full) > 2000 || !strings.Contains(full, "x@y.example") || !strings.Contains(brief, "hot: 1 alarm raised") {
		t.Errorf("got %d bytes: %s\nand then: %s", len(full), full, brief)
	}
}
