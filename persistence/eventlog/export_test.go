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

// ReadWithoutPatience reads the first record of a topic as LastByKey does after a long wait.
func (l *Log) ReadWithoutPatience(ctx context.Context, topic string) error {
	f, err := newFetcher(l, topic, 0)
	if err != nil {
		return err
	}
	defer f.close()
	f.patience = time.Nanosecond
	return f.readRange(ctx, 0, 1, func(*Record) error { return nil })
}
