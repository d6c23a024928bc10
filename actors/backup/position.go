package backup

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/gemello/gemello/actors/settings"
	"github.com/gemello/gemello/windows"
)

const positionVersion = 1

// position is what a backup has of a pipeline's progress. The restored pipeline takes over from the
// earlier hub much as an edited query takes over from the old one (see package handover).
//
// # Steps
//
//  1. The backup reads from the checkpoints how far each query has read and written on each partition
//     (position_checkpoints.go).
//  2. A restore may move keys to other shuffle partitions, so a query that shuffles needs one time for all
//     of them. The backup takes the newest time, and waits until the other partitions have reached it
//     (position_times.go).
//  3. The backup finds the offsets from which the later rows can be computed (position_offsets.go). It notes
//     the state that depends on those records (position_state.go), and what is lost anyway (position_losses.go).
//  4. The restore keeps the offsets in the topics that still have the same ID, and stores the course
//     (position_restore.go).
//  5. The restored run reads its open windows again, and writes only new rows: see [pipelines.Restored].
//
// # Invariants
//
//   - A row that was committed before step 1 is not written again.
//   - A row that the restored run leaves out was committed before the backup ended, or a warning names it.
//
// Why not copy the checkpoints: they refer to the journal and to shuffle topics, which no restore keeps.
type position struct {
	Version  int               `json:"version"`
	Course   settings.Course   `json:"course"`
	TopicIDs map[string]string `json:"topicIds,omitempty"` // of the topics in which the course has starts
	Queries  []queryState      `json:"queries,omitempty"`
	Lookback windows.Tick      `json:"lookback,omitempty"` // for how long a loss can affect rows
	Lost     []string          `json:"lost,omitempty"`     // in every restore
	Inexact  bool              `json:"inexact,omitempty"`  // a partition had no complete checkpoint of the run
	Twins    bool              `json:"twins,omitempty"`    // the rows of windows depend on twins

	written []windows.Tick // Course.Current.Written as the backup has it, which the restore changes
}

// queryState describes one query of a pipeline in a backup.
type queryState struct {
	Sources []string `json:"sources"`
	State   []string `json:"state,omitempty"` // what a restore loses if one of the sources is gone
	// Open is the rows that depend on that state.
	Open *windows.Span `json:"open,omitempty"`
}

// parsePosition parses the JSON of a position.
func parsePosition(value []byte) (*position, error) {
	at := &position{}
	switch err := json.Unmarshal(value, at); {
	case err != nil:
		return nil, err
	case at.Version != positionVersion:
		return nil, fmt.Errorf("the version %d is unknown; use the version of gemello that created the backup", at.Version)
	case len(at.Course.Current.Written) != len(at.Queries):
		return nil, errors.New("the position does not have a time for each query")
	}

	at.written = slices.Clone(at.Course.Current.Written)
	return at, nil
}

// deletedInputPrefix begins the entry of position.Lost for a topic in which retention has deleted needed
// records. The topic's name follows. The text is a frozen part of the format: a backup has no other sign of
// this loss, so after a change of the wording, a restore would not mark the partial rows of older backups.
const deletedInputPrefix = "whatever depends on the records that retention has deleted from topic "

// loseDeletedInput notes that retention has deleted records of a topic that the restored pipeline needs.
func (at *position) loseDeletedInput(topic string) { at.lose("%s%s", deletedInputPrefix, topic) }

// topicsWithDeletedInput decodes the entries of loseDeletedInput. All other entries of Lost are only shown.
func (at *position) topicsWithDeletedInput() (topics []string) {
	for _, entry := range at.Lost {
		if topic, ok := strings.CutPrefix(entry, deletedInputPrefix); ok {
			topics = append(topics, topic)
		}
	}
	return topics
}

// lose adds the description of a loss, unless the position has it already.
func (at *position) lose(format string, args ...any) {
	if text := fmt.Sprintf(format, args...); !slices.Contains(at.Lost, text) {
		at.Lost = append(at.Lost, text)
	}
}

// loseState notes that the state of a query is lost.
func (at *position) loseState(q *queryState) {
	for _, text := range q.State {
		at.lose("%s", text)
	}
}

// keepsState reports whether a query over a topic had state.
func (at *position) keepsState(topic string) bool {
	return slices.ContainsFunc(at.Queries, func(q queryState) bool { return len(q.State) > 0 && slices.Contains(q.Sources, topic) })
}

// markPartial makes the restored pipeline mark the rows that depend on the state of a query.
func (at *position) markPartial(query int) {
	if open := at.Queries[query].Open; open != nil {
		at.markRows(query, *open)
	}
}

// markRows adds to the rows of a query that the restored pipeline marks.
func (at *position) markRows(query int, span windows.Span) {
	run := &at.Course.Current
	if run.Partial == nil {
		run.Partial = map[int]windows.Span{}
	}

	if earlier, ok := run.Partial[query]; ok {
		span.Until = max(span.Until, earlier.Until)
	}
	run.Partial[query] = span
}
