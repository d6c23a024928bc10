package cases

import (
	"errors"
	"fmt"
	"strings"

	"github.com/gemello/gemello/actors/partition"
	"github.com/gemello/gemello/actors/partition/pipelines"
	"github.com/gemello/gemello/actors/partition/trial"
	"github.com/gemello/gemello/internal/plural"
	"github.com/gemello/gemello/sql"
)

// origin says where the records of a source are written.
type origin struct {
	content *Content
	lines   []int // by record
}

// place names the file and line of a refused record, or is "" for a row that no record of an input is.
func (o *Outcome) place(r *trial.Refusal) string {
	from, ok := o.origins[r.Source]
	if !ok || r.Record >= len(from.lines) {
		return ""
	}
	return from.content.place(from.lines[r.Record])
}

// Refused counts the records that would be dead letters. Each event of a record with several events
// counts as a record, and counts once, however many queries reject it.
//
// Beyond pipelines.MaxLetters, a query only says how many events of a record it rejects. If several
// queries do so, the greatest number counts.
func (o *Outcome) Refused() (n int) {
	if o.Result == nil {
		return 0
	}
	type record struct {
		source     string
		index      int
		unreadable bool // no query sees these events
	}
	named, summarized := map[record]map[int]bool{}, map[record]int{}
	for i := range o.Result.Refused {
		r := &o.Result.Refused[i]
		key := record{r.Source, r.Record, r.Reason == partition.ReasonMalformed}
		if named[key] == nil {
			named[key] = map[int]bool{}
		}
		if r.Events > 0 {
			summarized[key] = max(summarized[key], pipelines.MaxLetters+r.Events)
		} else {
			named[key][r.Event] = true
		}
	}
	for key, events := range named {
		n += max(len(events), summarized[key])
	}
	return n
}

// checkRead returns an error if the input was not read as its author meant it: a record is no
// JSON object, its time can't be read, or no record of an input has a time. Expected rows that
// agree with such a run prove nothing. With update, it is also an error that all records of an
// input were refused for other reasons.
//
// A record that merely lacks its time, or for which an expression fails, was read. It is counted.
func (o *Outcome) checkRead(update bool) error {
	refused := map[string]map[int]bool{}
	for i := range o.Result.Refused {
		r := &o.Result.Refused[i]
		from, ok := o.origins[r.Source]
		if !ok {
			continue
		}
		switch r.Reason {
		case partition.ReasonMalformed, partition.ReasonEmpty, partition.ReasonTooLarge:
			return o.unread(r)
		case partition.ReasonTsInvalid:
			if !lacksTime(r) {
				return o.unread(r)
			}
		default:
			if !update {
				continue
			}
		}
		if r.Event > 0 || r.Events > 0 {
			continue // the other events of its record may have been read
		}
		if refused[r.Source] == nil {
			refused[r.Source] = map[int]bool{}
		}
		if refused[r.Source][r.Record] = true; len(refused[r.Source]) == len(from.lines) {
			return o.unread(r)
		}
	}
	return nil
}

// lacksTime reports whether TIMESTAMP BY gave NULL without any other error.
func lacksTime(r *trial.Refusal) bool {
	return !strings.Contains(r.Detail, "\n") && strings.HasSuffix(r.Detail, sql.ReasonNullTime)
}

func (o *Outcome) unread(r *trial.Refusal) error {
	n, cause := o.Refused(), shown([]byte(r.Detail))
	if strings.HasSuffix(cause, sql.ReasonNoDatetime) {
		cause += "; write times in ISO 8601 format, such as 2024-03-04T10:00:01Z"
	}
	return errors.Join(
		fmt.Errorf("input %s: %s: %s: %s", r.Source, o.place(r), r.Reason, cause),
		fmt.Errorf(`%s rejected; fix the input, or, if the rejection is intended, add "refused: %d" to the test case or use --allow-refused`, plural.Count(n, "record"), n),
	)
}
