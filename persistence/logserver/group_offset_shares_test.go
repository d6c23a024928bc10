package logserver

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/gemello/gemello/persistence/logserver/access"
	"github.com/gemello/gemello/persistence/logserver/storage"
)

func TestCommittedOffsetsAreShared(t *testing.T) {
	const partitions = 32
	s := start(t, Options{})
	s.SetAccounts("hub", []access.Account{viewer(t, "ana"), viewer(t, "bob")})
	createTopic(t, s, "results", partitions)
	metadata := strings.Repeat("x", maxOffsetMetadata)
	topic := kmsg.OffsetCommitRequestTopic{Topic: "results"}
	var all []storage.TopicPartition
	for p := range int32(partitions) {
		topic.Partitions = append(topic.Partitions, kmsg.OffsetCommitRequestTopicPartition{Partition: p, Offset: 1, Metadata: &metadata})
		all = append(all, storage.TopicPartition{Topic: "results", Partition: p})
	}
	clients := map[string]*wire{"ana": signedIn(t, s, "ana", "secret"), "bob": signedIn(t, s, "bob", "secret")}
	commit := func(user string, group int, want int16) {
		t.Helper()
		req := kmsg.NewPtrOffsetCommitRequest()
		req.Group, req.Generation, req.Topics = fmt.Sprint(user, "-", group), -1, []kmsg.OffsetCommitRequestTopic{topic}
		clients[user].nc.SetDeadline(time.Now().Add(time.Minute))
		if got := ask[*kmsg.OffsetCommitResponse](clients[user], req, 8).Topics[0].Partitions[0].ErrorCode; got != want {
			t.Fatalf("the commit to %s has the code %d, want %d", req.Group, got, want)
		}
	}
	const fitting = offsetPoolBytes / 8 * 7 / (partitions * (offsetBytes + maxOffsetMetadata))
	for group := range fitting {
		commit("ana", group, 0)
	}
	commit("ana", fitting, kerr.InvalidCommitOffsetSize.Code)
	commit("ana", 0, 0)

	// Deleted offsets make room at the next count.
	if err := s.log.DeleteOffsets(t.Context(), "ana-0", all); err != nil {
		t.Fatal(err)
	}
	s.pools.offsetShares.mu.Lock()
	s.pools.offsetShares.counted = time.Time{}
	s.pools.offsetShares.mu.Unlock()
	commit("ana", fitting, 0)
	commit("ana", fitting+1, kerr.InvalidCommitOffsetSize.Code)
	commit("bob", 0, 0)
}
