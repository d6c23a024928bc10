package logserver

import (
	"errors"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// enter makes the only member of group g and returns its id and the request that
// gives it its assignment, "all".
func enter(w *wire) (member string, sync *kmsg.SyncGroupRequest) {
	join := kmsg.NewPtrJoinGroupRequest()
	join.Group, join.ProtocolType, join.SessionTimeoutMillis, join.RebalanceTimeoutMillis = "g", "consumer", 30_000, 30_000
	join.Protocols = append(join.Protocols, kmsg.JoinGroupRequestProtocol{Name: "range"})
	joined := ask[*kmsg.JoinGroupResponse](w, join, 3)
	sync = kmsg.NewPtrSyncGroupRequest()
	sync.Group, sync.MemberID, sync.Generation = "g", joined.MemberID, joined.Generation
	a := kmsg.NewSyncGroupRequestGroupAssignment()
	a.MemberID, a.MemberAssignment = joined.MemberID, []byte("all")
	sync.GroupAssignment = append(sync.GroupAssignment, a)
	return joined.MemberID, sync
}

func TestMembersGoOnAfterACrash(t *testing.T) {
	fs := vfs.NewCrashableMem()
	s := start(t, Options{Dir: "log", FS: fs, SyncWrites: true})
	w := dial(t, s)
	member, sync := enter(w)
	if got := ask[*kmsg.SyncGroupResponse](w, sync, 3); got.ErrorCode != 0 || string(got.MemberAssignment) != "all" {
		t.Fatalf("%+v", got)
	}
	createTopic(t, s, "in", 2)
	consumer := kmsg.NewPtrConsumerGroupHeartbeatRequest()
	consumer.Group, consumer.MemberID, consumer.RebalanceTimeoutMillis = "consumers", "m", 30_000
	consumer.SubscribedTopicNames, consumer.Topics = []string{"in"}, []kmsg.ConsumerGroupHeartbeatRequestTopic{}
	got := ask[*kmsg.ConsumerGroupHeartbeatResponse](w, consumer, 1)
	if got.ErrorCode != 0 || got.Assignment == nil || len(got.Assignment.Topics) != 1 {
		t.Fatalf("%+v", got)
	}
	crashed := fs.CrashClone(vfs.CrashCloneCfg{})

	w = dial(t, start(t, Options{Dir: "log", FS: crashed, SyncWrites: true}))
	beat := kmsg.NewPtrHeartbeatRequest()
	beat.Group, beat.MemberID, beat.Generation = "g", member, sync.Generation
	if err := kerr.ErrorForCode(ask[*kmsg.HeartbeatResponse](w, beat, 3).ErrorCode); err != nil {
		t.Errorf("heartbeat: %v", err)
	}
	sync.GroupAssignment = nil
	if got := ask[*kmsg.SyncGroupResponse](w, sync, 3); got.ErrorCode != 0 || string(got.MemberAssignment) != "all" {
		t.Errorf("%+v", got)
	}
	consumer = kmsg.NewPtrConsumerGroupHeartbeatRequest()
	consumer.Group, consumer.MemberID, consumer.MemberEpoch = "consumers", "m", got.MemberEpoch
	if again := ask[*kmsg.ConsumerGroupHeartbeatResponse](w, consumer, 1); again.ErrorCode != 0 || again.MemberEpoch != got.MemberEpoch {
		t.Errorf("%+v", again)
	}
}

// TestNobodyIsToldWhatIsNotStored has a log that can't be written to.
func TestNobodyIsToldWhatIsNotStored(t *testing.T) {
	s := start(t, Options{})
	w := dial(t, s)
	_, sync := enter(w)
	if err := s.log.Close(); err != nil {
		t.Fatal(err)
	}
	for range 2 { // the second finds a group that is stable
		got := ask[*kmsg.SyncGroupResponse](w, sync, 3)
		if err := kerr.ErrorForCode(got.ErrorCode); !errors.Is(err, kerr.CoordinatorNotAvailable) || len(got.MemberAssignment) > 0 {
			t.Errorf("%v, assigned %q", err, got.MemberAssignment)
		}
	}
}
