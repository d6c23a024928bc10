package eventlog

import (
	"context"
	"fmt"
)

// TopicNames returns the names of all topics, sorted, those of the hub among them.
func (l *Log) TopicNames(ctx context.Context) ([]string, error) {
	all, err := l.adm.ListTopics(ctx)
	if err != nil {
		return nil, fmt.Errorf("cannot list topics: %w", err)
	}
	return all.Names(), nil
}
