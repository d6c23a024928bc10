package nexmark

import (
	"bytes"
	"context"
	"fmt"
	"strconv"
	"time"

	"github.com/gemello/gemello/persistence/eventlog"
	"github.com/gemello/gemello/windows/stage"
)

// digest stands for the rows of a topic, in any order.
type digest struct {
	rows int64
	sum  uint64 // of their hashes
}

// digestOf reads the committed rows of a topic.
func digestOf(ctx context.Context, log *eventlog.Log, topic string) (d digest, err error) {
	ranges, err := log.Offsets(ctx, topic)
	if err != nil {
		return d, err
	}
	var row []byte
	for p, r := range ranges {
		err := log.ReadRange(ctx, topic, p, r.Start, r.Stable, func(record *eventlog.Record) (err error) {
			row, err = appendCanonical(row[:0], record.Value)
			d.rows, d.sum = d.rows+1, d.sum+stage.Hash(row)
			return err
		})
		if err != nil {
			return d, fmt.Errorf("cannot read the rows of the topic %s: %w", topic, err)
		}
	}
	return d, nil
}

// appendCanonical appends a row with one spelling for floats and times, which the engines write
// differently. The rows are flat, and their texts have no commas. A JSON decoder would take longer
// than the queries do.
func appendCanonical(dst, row []byte) ([]byte, error) {
	for member := range bytes.SplitSeq(bytes.Trim(row, "{}"), []byte(",")) {
		name, value, ok := bytes.Cut(member, []byte(":"))
		if !ok || len(value) == 0 {
			return dst, fmt.Errorf("the row %.200s is not a flat JSON object", row)
		}
		dst = append(dst, name...)
		switch {
		case bytes.HasPrefix(name, []byte(`"window`)):
			t, err := time.Parse("2006-01-02T15:04:05", string(bytes.Trim(value, `"Z`)))
			if err != nil {
				return dst, err
			}
			dst = strconv.AppendInt(dst, t.UnixNano(), 10)
		case value[0] != '"' && bytes.ContainsAny(value, ".Ee"):
			f, err := strconv.ParseFloat(string(value), 64)
			if err != nil {
				return dst, err
			}
			dst = strconv.AppendFloat(dst, f, 'f', -1, 64)
		default:
			dst = append(dst, value...)
		}
	}
	return dst, nil
}
