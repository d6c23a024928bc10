package eventlog

import (
	"context"
	"time"
)

// NewTermBeforeKafka4 is NewTerm on a log that has to be told which partitions a transaction has.
func (l *Log) NewTermBeforeKafka4(ctx context.Context, id string) (*Term, error) {
	log, err := newRemoteTransactions(ctx, l, id, time.Minute, false)
	if err != nil {
		return nil, err
	}
	return l.newTerm(id, log, TermOptions{Timeout: time.Minute}), nil
}
