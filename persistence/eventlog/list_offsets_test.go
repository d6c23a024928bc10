package eventlog

import (
	"errors"
	"testing"
	"testing/synctest"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
)

func TestOffsetsWaitForANewLeader(t *testing.T) {
	for _, c := range []struct {
		answer, want    error
		failures, calls int
	}{
		{kerr.NotLeaderForPartition, nil, 20, 21},
		{kerr.NotLeaderForPartition, kerr.NotLeaderForPartition, 1000, leaderTries},
		{kerr.UnknownTopicOrPartition, kerr.UnknownTopicOrPartition, 20, 1},
	} {
		synctest.Test(t, func(t *testing.T) {
			calls := 0
			_, err := listOffsets(t.Context(), func() (kadm.ListedOffsets, error) {
				if calls++; calls <= c.failures {
					return kadm.ListedOffsets{"t": {0: {}, 1: {Err: c.answer}}}, nil
				}
				return kadm.ListedOffsets{"t": {0: {}, 1: {}}}, nil
			})
			if !errors.Is(err, c.want) || calls != c.calls {
				t.Errorf("%+v: got %v after %d calls", c, err, calls)
			}
		})
	}
}
