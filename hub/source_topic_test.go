package hub

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/gemello/gemello/hub/hubtest"
	"github.com/gemello/gemello/hub/wiretest"
)

// sourceTopic is a topic of the user's on a log of his own, and the nodes that read it.
type sourceTopic struct {
	*kgo.Client
	t    *testing.T
	addr string
	data string // directory of the node
	log  *kadm.Client
}

func newSourceTopic(t *testing.T, partitions int32) *sourceTopic {
	t.Helper()
	s := &sourceTopic{t: t, addr: sharedLog(t), data: t.TempDir()}
	var err error
	if s.Client, err = kgo.NewClient(kgo.SeedBrokers(s.addr), kgo.DefaultProduceTopic("tele"), kgo.MetadataMinAge(10*time.Millisecond)); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Close)
	s.log = kadm.NewClient(s.Client)
	if _, err := s.log.CreateTopic(t.Context(), partitions, 1, nil, "tele"); err != nil {
		t.Fatal(err)
	}
	return s
}

func (s *sourceTopic) start() *wiretest.Node {
	c := wiretest.Config(s.data)
	c.Log.Kafka = []string{s.addr}
	return startTestNode(s.t, Options{Config: c})
}

// send appends a record with a key of its own for each value.
func (s *sourceTopic) send(values ...string) {
	s.t.Helper()
	for i, v := range values {
		if err := s.ProduceSync(s.t.Context(), &kgo.Record{Key: fmt.Append(nil, i), Value: []byte(v)}).FirstErr(); err != nil {
			s.t.Fatal(err)
		}
	}
}

// rows reads a topic until it has as much as wanted.
func (s *sourceTopic) rows(topic, want string) {
	s.t.Helper()
	reader, err := kgo.NewClient(kgo.SeedBrokers(s.addr), kgo.FetchIsolationLevel(kgo.ReadCommitted()),
		kgo.ConsumeTopics(topic), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	if err != nil {
		s.t.Fatal(err)
	}
	defer reader.Close()
	ctx, cancel := context.WithTimeout(s.t.Context(), hubtest.Patience)
	defer cancel()
	got := ""
	for len(got) < len(want) && ctx.Err() == nil {
		for _, r := range reader.PollFetches(ctx).Records() {
			got += string(r.Value)
		}
	}
	if got != want {
		s.t.Errorf("rows are %s, want %s", got, want)
	}
}

// until asks a node for something until the answer has a text.
func (s *sourceTopic) until(n *wiretest.Node, path, text string) {
	s.t.Helper()
	for last := time.Now().Add(hubtest.Patience); ; <-time.After(20 * time.Millisecond) {
		_, answer := n.Admin("GET", path, "")
		if strings.Contains(answer, text) {
			return
		}
		if time.Now().After(last) {
			s.t.Fatalf("%s says %s, want %s", path, answer, text)
		}
	}
}

// Records that retention has deleted unread are not passed over in silence: the pipeline stops
// until it is applied again.
func TestPipelinesWhoseInputWasDeletedStopUntilTheyAreAppliedAgain(t *testing.T) {
	t.Parallel()
	s := newSourceTopic(t, 1)
	const query = `{"query":"SELECT n INTO rows FROM tele"}`
	n := s.start()
	n.Must("PUT", "/pipelines/rows", query)
	s.send(`{"n":0}`, `{"n":1}`, `{"n":2}`)
	s.rows("rows", `{"n":0}{"n":1}{"n":2}`)
	n.Stop()
	s.send(`{"n":3}`, `{"n":4}`, `{"n":5}`, `{"n":6}`)
	var before kadm.Offsets
	before.AddOffset("tele", 0, 5, -1)
	if _, err := s.log.DeleteRecords(t.Context(), before); err != nil {
		t.Fatal(err)
	}
	n = s.start()
	s.until(n, "/pipelines/rows", "apply all pipelines that read it again")
	n.Must("PUT", "/pipelines/rows", query)
	s.rows("rows", `{"n":0}{"n":1}{"n":2}{"n":5}{"n":6}`)
}

// A topic can get more partitions while it is read. What lies there counts, and what came before
// is kept.
func TestNewPartitionsOfASourceAreRead(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs in make test-all")
	}
	t.Parallel() // it mostly waits for the next look for partitions
	s := newSourceTopic(t, 2)
	n := s.start()
	n.Must("PUT", "/pipelines/sums", `{"query":"SELECT COUNT(*) AS n INTO sums FROM tele TIMESTAMP BY t GROUP BY TumblingWindow(second, 10)","late":"1h"}`)
	base := time.Now().UTC().Add(-5 * time.Minute).Truncate(10 * time.Second)
	send := func(second int) {
		t.Helper()
		list := make([]string, 40)
		for i := range list {
			list[i] = fmt.Sprintf(`{"t":%q}`, base.Add(time.Duration(second)*time.Second).Format(time.RFC3339))
		}
		s.send(list...)
	}
	send(1)
	if _, err := s.log.UpdatePartitions(t.Context(), 5, "tele"); err != nil {
		t.Fatal(err)
	}
	s.PurgeTopicsFromProducing("tele")
	send(2)
	offsets, err := s.log.ListEndOffsets(t.Context(), "tele")
	if err != nil {
		t.Fatal(err)
	}
	for p := range int32(5) {
		if o, ok := offsets.Lookup("tele", p); !ok || o.Offset == 0 {
			t.Fatalf("partition %d has nothing: %+v", p, o)
		}
	}
	s.until(n, "/pipelines/sums", `"partition":4`)
	send(11)
	s.rows("sums", `{"n":80}`)
}
