package storage

import (
	"bytes"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/gemello/gemello/persistence/offsetgap"
)

const afterGap = 1 << 50

func TestRecordsKeepTheirOffsetsAndNewOnesFollowTheGap(t *testing.T) {
	o, tp := newClock().options(vfs.NewMem()), at("a", 0)
	l := open(t, o)
	mustCreate(t, l, "a", 1)
	appendOne(l, tp, data{values: []string{"one", "two"}}, "")
	must(t, l.CommitOffsets(ctx, "behind", []Offset{{TopicPartition: tp, Offset: 1}}))
	must(t, l.CommitOffsets(ctx, "caught-up", []Offset{{TopicPartition: tp, Offset: 2}}))

	must(t, l.Skip(ctx, tp, offsetgap.Gap{To: afterGap, BackedUp: 5, Restored: 9}))
	if err := l.Skip(ctx, tp, offsetgap.Gap{To: afterGap}); !errors.Is(err, kerr.InvalidRequest) {
		t.Errorf("a gap that does not advance: %v", err)
	}
	must(t, l.Close())

	l = open(t, o)
	defer l.Close()
	appendOne(l, tp, data{values: []string{"new"}}, "")
	mustVerify(t, l)

	if got, want := l.Gaps(tp), (offsetgap.List{{From: 2, To: afterGap, BackedUp: 5, Restored: 9}}); !slices.Equal(got, want) {
		t.Errorf("the gaps are %v", got)
	}
	for group, want := range map[string]int64{"behind": 1, "caught-up": afterGap} {
		if got := l.CommittedOffsets(group)[0].Offset.Offset; got != want {
			t.Errorf("the group %s is at %d, want %d", group, got, want)
		}
	}

	// A consumer of the lost hub can be anywhere in the gap.
	for from, want := range map[int64][]int64{0: {0, 1, afterGap}, 2: {afterGap}, 1000: {afterGap}} {
		var got []int64
		records, _ := readAll(t, l, tp, from, true)
		for _, r := range records {
			if !r.control {
				got = append(got, r.offset)
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("from %d, a reader gets %v, want %v", from, got, want)
		}
	}
}

func TestRetentionKeepsAConsumerInTheGapWithinRange(t *testing.T) {
	c, tp := newClock(), at("a", 0)
	var said bytes.Buffer
	o := c.options(vfs.NewMem())
	o.Logger = slog.New(slog.NewTextHandler(&said, nil))
	l := open(t, o)
	defer l.Close()
	mustCreate(t, l, "a", 1, "retention.ms", "60000")
	appendOne(l, tp, data{values: []string{"old"}}, "")
	must(t, l.Skip(ctx, tp, offsetgap.Gap{To: afterGap}))

	wantStart := func(want int64) {
		t.Helper()
		for range 10 {
			c.move(time.Minute)
			must(t, l.retain(l.now()))
		}
		if start, _, _, _ := l.Offsets(tp); start != want {
			t.Errorf("the partition starts at %d, want %d", start, want)
		}
		mustVerify(t, l)
	}
	wantStart(1)
	if strings.Contains(said.String(), heldBackWarning) || l.retention.waits.Load() {
		t.Errorf("the gap's marker passes for records that a floor holds back: %s", &said)
	}

	appendOne(l, tp, data{values: []string{"new"}}, "")
	wantStart(afterGap + 1)
}

func TestAForgottenProducerCannotCommitHalfATransaction(t *testing.T) {
	l, tp := openMem(t), at("a", 0)
	mustCreate(t, l, "a", 1)
	plain, _ := mustInit(t, l, "")
	must(t, appendOne(l, tp, data{id: plain, values: []string{"plain"}}, "").Err)

	id, epoch := mustInit(t, l, "x")
	must(t, l.AddPartitions(ctx, "x", id, epoch, []TopicPartition{tp}))
	must(t, appendOne(l, tp, data{id: id, epoch: epoch, txn: true, values: []string{"half"}}, "x").Err)

	must(t, l.ForgetProducers(ctx, afterGap))
	mustVerify(t, l)

	if _, _, err := l.EndTxn(ctx, "x", id, epoch, true, false); err == nil {
		t.Error("the transaction was committed")
	}
	must(t, appendOne(l, tp, data{id: plain, seq: 77, values: []string{"continued"}}, "").Err)
	if fresh, _ := mustInit(t, l, "x"); fresh < afterGap {
		t.Errorf("the lost hub may have given out the producer ID %d", fresh)
	}

	var got []string
	records, _ := readAll(t, l, tp, 0, true)
	for _, r := range records {
		got = append(got, r.value)
	}
	if text := strings.Join(got, " "); text != "plain half abort continued" {
		t.Errorf("the partition has: %s", text)
	}
}
