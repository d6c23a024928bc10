package api

import (
	"reflect"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gemello/gemello/api/apitest"
	"github.com/gemello/gemello/api/pipelineapi"
)

func TestTheRecordsThatARequestNames(t *testing.T) {
	b := newAdminBench(t)
	b.Call("GET", "/api/v1/topics/t/records?last=5&since=2026-01-02T03:04:05Z&after=0:17,1:4&key=d%2F1&partition=1", "")
	want := TailRequest{Topic: "t", Partition: 1, Last: 5, Since: time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC), From: map[int32]int64{0: 18, 1: 5}, Key: []byte("d/1")}
	if !reflect.DeepEqual(b.topics.request, want) {
		t.Errorf("asked for %+v, want %+v", b.topics.request, want)
	}
	for _, query := range []string{"last=0", "last=x", "last=10001", "since=yesterday", "after=0", "after=a:b", "rate=0", "where=wrong"} {
		apitest.WantAdminError(t, b.Call("GET", "/api/v1/topics/t/records?"+query, ""), 400, "ArgumentInvalid")
	}
}

func TestARateSaysWhatItLeavesOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newAdminBench(t)
		for i := range 100 {
			b.topics.records = append(b.topics.records, TopicRecord{Topic: "t", Offset: int64(i), Timestamp: apitest.Time, Value: []byte("1")})
		}
		lines := strings.Split(strings.TrimSpace(b.Call("GET", "/api/v1/topics/t/records?rate=20", "").Body.String()), "\n")
		if len(lines) != 21 || lines[20] != `{"skipped":80}` {
			t.Errorf("%d lines, the last is %s", len(lines), lines[len(lines)-1])
		}
		if lines := strings.Split(strings.TrimSpace(b.Call("GET", "/api/v1/topics/t/records?rate=20&limit=5", "").Body.String()), "\n"); len(lines) != 5 {
			t.Errorf("%d lines, want those of the limit", len(lines))
		}
		b.topics.records[7].Value = []byte("7")
		if got := b.Call("GET", "/api/v1/topics/t/records?where=7", "").Body.String(); strings.Count(got, "\n") != 1 || !strings.Contains(got, `"offset":7`) {
			t.Errorf("the condition gives %s", got)
		}
	})
}

func TestTopicsHaveTheirWriters(t *testing.T) {
	b := newAdminBench(t)
	size := int64(81234)
	b.topics.list = []Topic{{Topic: "gemello.events", Partitions: 8, Writers: []string{"hub"}}, {Topic: "temperature", Partitions: 8, Records: 1042, Bytes: &size, Newest: apitest.Time, Writers: []string{}}}
	b.pipelines.Stored = []pipelineapi.Pipeline{{PipelineSpec: pipelineapi.PipelineSpec{Name: "temperature"}, Into: []string{"temperature", "elsewhere"}}}
	want := `{"topics":[{"topic":"gemello.events","partitions":8,"records":0,"writers":["hub"]},` +
		`{"topic":"temperature","partitions":8,"records":1042,"bytes":81234,"newest":"2026-01-02T03:04:05Z","writers":["pipeline temperature"]}]}`
	if w := b.Call("GET", "/api/v1/topics", ""); w.Code != 200 || w.Body.String() != want {
		t.Errorf("%d %s, want %s", w.Code, w.Body, want)
	}
	b.topics.list = nil
	if w := b.Call("GET", "/api/v1/topics", ""); w.Body.String() != `{"topics":[]}` {
		t.Errorf("without topics %s", w.Body)
	}
}

func TestRoutesWriteTheirTopics(t *testing.T) {
	list := []Topic{{Topic: "cold"}, {Topic: "hot", Writers: []string{"pipeline p"}}}
	addRoutes(list, []Route{{Name: "warm", Endpoints: []string{"events", "topic:hot", "topic:gone", "webhook:cold"}}})
	if len(list[0].Writers) != 0 || strings.Join(list[1].Writers, ", ") != "pipeline p, route warm" {
		t.Errorf("%+v", list)
	}
}
