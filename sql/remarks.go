package sql

import (
	"slices"

	"math/bits"

	"github.com/gemello/gemello/windows"
	"github.com/gemello/gemello/windows/remark"
)

// Failure describes the first of the errors in e, which must have an error.
func (e *Env) Failure(kind remark.Kind) remark.Event {
	first := &e.Errors[0]
	return remark.Event{Kind: kind, Cause: first.Kind, Text: first.Error(), Value: first.Value}
}

// RefusedValue describes the first of some aggregates, given as a bit set, that could not take its argument.
func (q *Query) RefusedValue(set uint64, args []windows.Value) remark.Event {
	i := bits.TrailingZeros64(set)
	return remark.Event{Kind: remark.NotANumber, Text: q.AggregateText(i), Value: args[q.Aggregates[i].Arg]}
}

// Sender returns the device or the key of the row or the window result that e shows, or "".
func (e *Env) Sender() string {
	if len(e.rowKey) > 0 {
		return aliasString(e.rowKey)
	}
	return e.query.senderAmong(e.keys)
}

// SenderOf returns the device in the tuple of a group's key, or "".
func (q *Query) SenderOf(group []byte) string {
	keys, _ := windows.DecodeTuple(group, nil) // a malformed key names no device
	return q.senderAmong(keys)
}

// senderAmong returns the partition key among the keys of a group, or else the first key.
func (q *Query) senderAmong(keys []windows.Value) string {
	at := max(q.partitionKeyAt, 0)
	if q.Operator != nil && q.Input != nil && len(q.Input.Inputs) > 0 { // the keys are columns of the operator's carrier
		carrier := q.Input.Inputs[0].Query
		column := slices.IndexFunc(carrier.outputs, func(o output) bool { return o.name == carrier.keyOutput })
		isSender := func(k *Expr) bool { return (column >= 0 && k.input == column+1) || q.carriesSender(&k.code) }

		at = slices.IndexFunc(q.Keys, isSender)
		if at < 0 { // labels come after the keys that identify a meter
			at = max(slices.IndexFunc(q.Keys, func(k *Expr) bool { return k.input == 1 }), 0)
		}
	}
	if at < len(keys) {
		return aliasString(appendKeyText(nil, keys[at:at+1]))
	}
	return ""
}
