package eventlog_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/gemello/gemello/persistence/eventlog"
)

// smallRecords returns records of about 100 bytes, which go to two partitions of each topic in turn.
func smallRecords(n int, topics ...string) (list []eventlog.Record) {
	for i := range n {
		r := record(topics[i/2%len(topics)], int32(i%2), fmt.Sprint("k", i), fmt.Sprintf("%080d", i))
		r.Headers = []eventlog.Header{{Key: "n", Value: fmt.Append(nil, i)}}
		list = append(list, r)
	}
	return list
}

// wantOnly checks that the partitions of the records have just those, in their order and at their offsets.
func (u *underTest) wantOnly(t *testing.T, records []eventlog.Record) {
	t.Helper()
	type place struct {
		topic     string
		partition int32
	}
	describe := func(r *eventlog.Record) string {
		return fmt.Sprintf("%d %s %s %d\n", r.Offset, word(r), r.Headers, r.Timestamp.UnixMilli())
	}

	want, ends := map[place]string{}, map[place]int64{}
	for i := range records {
		r := &records[i]
		want[place{r.Topic, r.Partition}] += describe(r)
		ends[place{r.Topic, r.Partition}] = r.Offset + 1
	}

	for at := range want {
		var got strings.Builder
		err := u.ReadRange(within(t), at.topic, at.partition, 0, ends[at], func(r *eventlog.Record) error {
			got.WriteString(describe(r))
			return nil
		})
		if err != nil || got.String() != want[at] {
			t.Errorf("%v has other records than were committed (%v):\n%.500s\nwant:\n%.500s", at, err, got.String(), want[at])
		}
	}
}

func TestATermFitsItsBatchesToTheLimitOfATopic(t *testing.T) {
	t.Parallel()
	for name, options := range map[string]eventlog.TermOptions{
		"in one write":  {},
		"written ahead": {MaxBytes: 40_000},
		"compressed":    {Compress: true},
	} {
		t.Run(name, func(t *testing.T) {
			everyLog(t, func(t *testing.T, u *underTest) {
				small := u.topic(t, "small", eventlog.TopicSpec{Partitions: 2, MaxMessageBytes: 2000})
				usual := u.topic(t, "usual", eventlog.TopicSpec{Partitions: 2})
				term, err := u.NewTerm(within(t), u.prefix+".core", options)
				if err != nil {
					t.Fatal(err)
				}
				defer term.Close()

				// The large record fits the topic, but not the batch size that the term has learned.
				first := smallRecords(800, small, usual)
				second := append(smallRecords(100, small, usual), record(small, 0, "large", strings.Repeat("x", 1900)))
				for _, records := range [][]eventlog.Record{first, second} {
					if err := term.Commit(within(t), records); err != nil {
						t.Fatal(err)
					}
				}
				u.wantOnly(t, append(first, second...))
			})
		})
	}
}

func TestATermFollowsALimitThatIsLowered(t *testing.T) {
	t.Parallel()
	everyLog(t, func(t *testing.T, u *underTest) {
		out := u.topic(t, "out", eventlog.TopicSpec{Partitions: 2})
		term := u.term(t, "core")

		var all []eventlog.Record
		for _, limit := range []string{"100000", "5000", "1000"} {
			if err := u.AlterConfig(within(t), out, "max.message.bytes", limit); err != nil {
				t.Fatal(err)
			}
			records := smallRecords(200, out)
			if err := term.Commit(within(t), records); err != nil {
				t.Fatalf("with a limit of %s: %v", limit, err)
			}
			all = append(all, records...)
		}
		u.wantOnly(t, all)
	})
}

func TestARecordAboveTheLimitOfItsTopicFailsTheWholeCommit(t *testing.T) {
	t.Parallel()
	everyLog(t, func(t *testing.T, u *underTest) {
		out := u.topic(t, "out", eventlog.TopicSpec{Partitions: 2, MaxMessageBytes: 2000})
		records := smallRecords(200, out)
		records[150].Value = make([]byte, 2000)

		err := u.term(t, "core").Commit(within(t), records)
		refusal, ok := errors.AsType[*eventlog.SinkError](err)
		if !ok || refusal.Topic != out || !errors.Is(err, kerr.MessageTooLarge) {
			t.Fatalf("the commit has ended with %v", err)
		}

		next := smallRecords(2, out)
		if err := u.term(t, "core").Commit(within(t), next); err != nil {
			t.Fatal(err)
		}
		u.wantOnly(t, next)
	})
}
