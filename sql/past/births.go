package past

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/gemello/gemello/internal/warning"
	"github.com/gemello/gemello/persistence/history"
	"github.com/gemello/gemello/sql"
	"github.com/gemello/gemello/sql/payload"
	"github.com/gemello/gemello/sql/payload/sparkplug"
)

// birthIndex has the Sparkplug births in the range of a query. Workers scan the parts in any order, so the
// births are collected before, in a pass of their own. The workers then only read the index.
type birthIndex struct {
	lists  map[birthKey][]indexedBirth // the oldest first
	shared map[string]*sparkplug.Birth // by encoding, because most births repeat an earlier birth
	room   int64                       // in bytes
}

type birthKey struct {
	source string
	scope  sparkplug.Scope
}

// arrival orders the records of a key, also across a change of the key's partition.
type arrival struct{ time, offset int64 }

type indexedBirth struct {
	arrival
	birth *sparkplug.Birth // nil: the message was malformed
}

func (b indexedBirth) compare(a arrival) int {
	return cmp.Or(cmp.Compare(b.time, a.time), cmp.Compare(b.offset, a.offset))
}

// The memory of the index for each birth message and each scope, beside their content.
const birthMessageBytes, birthScopeBytes = 48, 128

// at returns the birth that holds for a record, or nil.
func (x *birthIndex) at(key birthKey, a arrival) *sparkplug.Birth {
	list := x.lists[key]
	if i, _ := slices.BinarySearchFunc(list, a, indexedBirth.compare); i > 0 {
		return list[i-1].birth
	}
	return nil
}

func (x *birthIndex) add(key birthKey, a arrival, birth *sparkplug.Birth) {
	if known := x.shared[string(birth.Encoded())]; known != nil {
		birth = known
	} else if birth != nil {
		x.shared[string(birth.Encoded())] = birth
		x.room -= int64(birth.Size() + len(birth.Encoded()))
	}
	if x.room -= birthMessageBytes; x.lists[key] == nil {
		x.room -= int64(birthScopeBytes + len(key.scope.Sender) + len(key.scope.Path))
	}
	x.lists[key] = append(x.lists[key], indexedBirth{a, birth})
}

// collectBirths fills the index of a run.
func (r *run) collectBirths(parts []*part) error {
	x := &birthIndex{lists: map[birthKey][]indexedBirth{}, shared: map[string]*sparkplug.Birth{}, room: r.shares.births}
	pacer := pacer{ctx: r.ctx, stopped: &r.stopped, pace: r.o.Pace}
	var decoder payload.Decoder
	var properties metadata
	var e sql.Envelope
	for _, p := range parts {
		properties.bind(&e, p.source == history.Devices)
		err := p.Scan(r.ctx, func(b *history.Batch) error {
			for i := range b.Len {
				if !bytes.Contains(b.Properties[i], []byte("BIRTH")) {
					continue
				}
				properties.set(&e, b.Properties[i])
				name, _ := e.Property(sparkplug.TopicProperty)
				if topic, err := sparkplug.ParseTopic(name); err == nil && topic.IsBirth() {
					decoder.Reset(b.Body[i])
					x.add(birthKey{p.source, topic.Scope(string(b.Key[i]))}, arrival{b.Time[i], b.Offset[i]}, decoder.ReadBirth())
				}
				if x.room < 0 {
					return &MemoryError{r.o.MaxMemory, "the names in Sparkplug birth messages", "choose a shorter time range, or select fewer devices with deviceId in WHERE"}
				}
				if err := pacer.step(len(b.Body[i])); err != nil {
					return err
				}
			}
			return pacer.pause()
		})
		// The scan of the workers reports a damaged file.
		if _, damaged := errors.AsType[*history.FileError](err); err != nil && !damaged {
			return cmp.Or(context.Cause(r.ctx), err)
		}
		r.report(0)
	}
	for _, list := range x.lists {
		slices.SortFunc(list, func(a, b indexedBirth) int { return a.compare(b.arrival) })
	}
	r.births = x
	return nil
}

// birthOf returns the birth that holds for the worker's current record in a scope.
func (w *worker) birthOf(scope sparkplug.Scope) *sparkplug.Birth {
	return w.run.births.at(birthKey{w.part.source, scope}, w.arrival)
}

// unnamedWarning is the warning about metrics whose alias no birth of the range defines.
func unnamedWarning(count int) warning.Coded {
	return warning.Coded{Code: QueryWarning, Message: fmt.Sprintf(
		"The time range has no Sparkplug birth message for some aliases (%d in all), so the names of those metrics are numbers. "+
			"Begin the range before the edge node last connected, and select the rows with WHERE.", count)}
}
