package twinfeed

import (
	"context"

	"github.com/gemello/gemello/actors/partition/twinhistory"
)

// Past finds earlier twins of a few devices and modules of one partition, for a dry run.
type Past struct {
	keeper *Keeper
	reader *reader
	until  int64
	twins  wholeTwins
}

// NewPast returns a Past for the senders with these keys (device.Ref.Key). The caller closes it.
func (k *Keeper) NewPast(partition int32, keys map[string]bool) *Past {
	p := &Past{keeper: k, twins: wholeTwins{wanted: keys, of: map[string][]byte{}}}
	p.reader = k.newReader(partition, &p.twins)
	p.reader.lost = func(uint64) {} // a dry run changes nothing
	return p
}

// Twin returns a sender's binary twin as of an offset, which must not be less than in the previous
// call. The twin is empty if the sender did not exist. Twin reports false if the history does not cover
// the offset.
func (p *Past) Twin(ctx context.Context, key string, offset int64) (twin []byte, ok bool, err error) {
	for offset >= p.until {
		h, moved, err := p.keeper.head(ctx, p.reader.partition)
		if err != nil || !h.Running() && offset >= h.Ended {
			return nil, false, err
		}
		if p.until, err = p.reader.advance(ctx, offset, &h, false); err != nil {
			return nil, false, err
		}
		if p.until <= offset {
			select {
			case <-moved:
			case <-ctx.Done():
				return nil, false, ctx.Err()
			}
		}
	}
	return p.twins.of[key], p.reader.phase == following, nil
}

// Close releases the memory of the records that were read ahead.
func (p *Past) Close() { p.reader.close() }

// wholeTwins is a Table that keeps some twins as they are.
type wholeTwins struct {
	wanted map[string]bool
	of     map[string][]byte
}

func (w *wholeTwins) Enriched() bool { return false }

func (w *wholeTwins) Reset([]twinhistory.Enrichment, int64) error {
	clear(w.of)
	return nil
}

func (w *wholeTwins) Add(key, twin []byte) error {
	if _, known := w.of[string(key)]; known {
		return nil
	}
	return w.Set(key, twin)
}

func (w *wholeTwins) Set(key, twin []byte) error {
	if w.wanted[string(key)] {
		w.of[string(key)] = twin
	}
	return nil
}
