package eventlog

import (
	"context"
	"fmt"
	"maps"
	"slices"
)

// UserNames returns the sorted names of the log's own SCRAM users, which do not include the users
// of the hub. An external Kafka cluster may refuse to list them.
func (l *Log) UserNames(ctx context.Context) ([]string, error) {
	users, err := adminOf(l).DescribeUserSCRAMs(ctx)
	if err != nil {
		return nil, fmt.Errorf("cannot list the users of the log: %w", err)
	}
	return slices.Sorted(maps.Keys(users)), nil
}
