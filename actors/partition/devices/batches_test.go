package devices

import (
	"bytes"
	"errors"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/partitiontest"
	"github.com/gemello/gemello/device"
)

// forward applies messages of a batch of gateway gw.
func (f *fleet) forward(batch, previous uint64, offsets ...int64) {
	f.t.Helper()
	for _, offset := range offsets {
		p := BatchPlace{batch, previous, BatchItem{offset, 0xc0ffee}}
		f.apply(device.KindTelemetry, "d1", "{}", device.HeaderGateway, "gw", device.HeaderBatch, string(p.AppendText(nil)))
	}
}

func (f *fleet) applyBatchRecord(body string, headers []partition.Header) partition.Reply {
	f.t.Helper()
	var pairs []string
	for _, h := range headers {
		pairs = append(pairs, h.Key, string(h.Value))
	}
	return f.apply(device.KindBatch, "/batches/0", body, pairs...)
}

// wantApplied asks for the offsets of a batch of gateway gw.
func (f *fleet) wantApplied(batch uint64, want ...int64) {
	f.t.Helper()
	reply := f.applyBatchRecord("", AskBatchHeaders("gw", batch))
	items, err := DecodeBatchItems(reply.Stored)
	var got []int64
	for _, item := range items {
		got = append(got, item.Offset)
	}
	if err != nil || reply.Err != nil || !slices.Equal(got, want) {
		f.t.Fatalf("batch %d: the core has the offsets %v (%v, %v), want %v", batch, got, reply.Err, err, want)
	}
}

func TestAStragglerNeverReplacesTheLatestBatch(t *testing.T) {
	f := newFleet(t)
	f.forward(1, 0, 10, 12)
	f.wantApplied(1, 10, 12)
	f.forward(2, 1, 13)
	f.forward(1, 0, 11) // of the predecessor
	f.wantApplied(1)
	f.wantApplied(2, 13)
	f.forward(5, 4, 20) // batches 3 and 4 had nothing for this partition, or so it seemed
	f.forward(3, 2, 14)
	f.forward(5, 4, 22)
	f.forward(3, 2, 15)
	f.wantApplied(5, 20, 22)
	f.forward(6, 5, 23)
	f.forward(7, 6, 24)
	if batches, err := decodeBatches(nil, "gw", f.core.values.changed[nameBatches+"gw"]); len(batches) != 1 || err != nil {
		t.Errorf("the core remembers %+v, %v", batches, err)
	}
}

func TestTheMemoryOfAHostileGatewayIsBounded(t *testing.T) {
	f := newFleet(t)
	for batch := range uint64(maxBatches + 1) {
		for offset := range int64(maxBatchItems/13 + 100) {
			f.forward(batch+1, 0, 1<<62+offset)
		}
		f.flush()
	}
	if size := len(f.state["/Bgw"]); size < maxBatchItems || size > maxBatches*(maxBatchItems+64) {
		t.Errorf("the memory has %d bytes", size)
	}
}

func TestARefusedMessageIsADeadLetterAndIsRemembered(t *testing.T) {
	f := newFleet(t)
	f.applyBatchRecord("hello", RefusedHeaders("gw", BatchPlace{1, 0, BatchItem{Offset: 7}}, "other", partition.ReasonForeign, "why"))
	lines := strings.Join(f.commit(), "\n")
	if !strings.Contains(lines, `"reason":"device_foreign","detail":"why"`) || !strings.Contains(lines, `"key":"other"`) || strings.Contains(lines, "events") {
		t.Errorf("the core wrote %s", lines)
	}
	f.wantApplied(1, 7)
	wantErr(t, f.apply(device.KindBatch, "/batches/0", "", device.HeaderAction, batchAsk, device.HeaderGateway, "gw", device.HeaderBatch, "1.2"), device.ErrArgument)
}

func TestAGatewayIsForgottenOnlyIfItHasSentNothingSince(t *testing.T) {
	f := newFleet(t)
	f.forward(1, 0, 10)
	f.flush()
	listed, err := f.core.LatestBatches("", 10)
	if err != nil || !slices.Equal(listed, []LatestBatch{{"gw", 1}}) {
		t.Fatalf("listed %v, %v", listed, err)
	}
	f.forward(3, 2, 11)
	f.applyBatchRecord("", ForgetBatchesHeaders(listed[0]))
	f.wantApplied(3, 11)
	f.applyBatchRecord("", ForgetBatchesHeaders(LatestBatch{"gw", 3}))
	f.flush()
	if listed, err := f.core.LatestBatches("", 10); len(listed) > 0 || err != nil || f.state["/Bgw"] != nil {
		t.Errorf("still listed: %v, %v", listed, err)
	}
}

func TestBatchesSurviveReplaysAndRebuilds(t *testing.T) {
	for seed := range uint64(10) {
		r := rand.New(rand.NewPCG(seed, 38))
		f := newFleet(t)
		batch, flushed := uint64(1), 0
		var applied []int64
		for offset := range int64(100) {
			if r.IntN(10) == 0 {
				batch, applied = batch+1+r.Uint64N(2), nil
			}
			f.forward(batch, batch-1, 3*offset)
			applied = append(applied, 3*offset)
			switch r.IntN(10) {
			case 0:
				f.flush()
				flushed = len(f.log)
			case 1:
				f.commit()
				f.open(int64(flushed))
				f.replay(f.log[flushed:])
			case 2:
				f.commit()
				f.store = partitiontest.Memory{}
				f.open(int64(len(f.log)))
				for _, key := range slices.Sorted(maps.Keys(f.state)) {
					if err := f.core.Restore(key, f.state[key]); err != nil {
						t.Fatal(err)
					}
				}
				f.flush()
				flushed = len(f.log)
			}
			f.wantApplied(batch, applied...)
		}
	}
}

func TestBatchesAreStoredAsDocumented(t *testing.T) {
	f := newFleet(t)
	f.forward(0xa1, 0xa0, 5)
	f.forward(0xa3, 0xa2, 300, 302)
	f.commit()
	if header := string(f.log[1].Header(device.HeaderBatch)); header != "a3.a2.12c.c0ffee" {
		t.Errorf("the header is %s", header)
	}
	b := documentedDevice(t, "batches")
	if !bytes.Equal(f.state["/Bgw"], b) {
		t.Errorf("stored %x, documented %x", f.state["/Bgw"], b)
	}
	for n := range len(b) - 12 { // the items of the latest batch have no length
		if _, err := decodeBatches(nil, "gw", b[:n]); !errors.Is(err, device.ErrCorrupt) {
			t.Errorf("the first %d bytes gave %v", n, err)
		}
	}
}
