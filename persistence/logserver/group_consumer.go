package logserver

import (
	"slices"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

func (s *server) consumerGroupHeartbeat(r *request) (kmsg.Response, error) {
	req := r.body.(*kmsg.ConsumerGroupHeartbeatRequest)
	if !s.mayReadGroup(r, req.Group) {
		resp := r.response().(*kmsg.ConsumerGroupHeartbeatResponse)
		resp.ErrorCode = kerr.GroupAuthorizationFailed.Code
		resp.ErrorMessage = s.groupRefusal(r.conn, req.Group)
		return resp, nil
	}
	if req.MemberID == ownerMember {
		resp := r.response().(*kmsg.ConsumerGroupHeartbeatResponse)
		resp.ErrorCode = kerr.InvalidRequest.Code
		resp.ErrorMessage = kmsg.StringPtr("the member ID is reserved")
		return resp, nil
	}
	for _, name := range req.SubscribedTopicNames {
		if !s.allowed(r.conn, kmsg.ACLOperationDescribe, kmsg.ACLResourceTypeTopic, name) {
			resp := r.response().(*kmsg.ConsumerGroupHeartbeatResponse)
			resp.ErrorCode = kerr.TopicAuthorizationFailed.Code
			resp.ErrorMessage = message(resp.ErrorCode)
			return resp, nil
		}
	}
	g := s.groups
	g.mu.Lock()
	resp := g.c.ConsumerHeartbeat(time.Now(), r.groupClient(), req)
	g.arm()
	changed := g.changed()
	done := g.answered(g.c.Replies())
	g.mu.Unlock()
	defer done()
	if changed && g.save() != nil {
		// The member has not heard of it, and asks again.
		resp = r.response().(*kmsg.ConsumerGroupHeartbeatResponse)
		resp.ErrorCode = kerr.CoordinatorNotAvailable.Code
		resp.ErrorMessage = message(resp.ErrorCode)
	}
	return resp, nil
}

func (s *server) consumerGroupDescribe(r *request) (kmsg.Response, error) {
	req := r.body.(*kmsg.ConsumerGroupDescribeRequest)
	resp := r.response().(*kmsg.ConsumerGroupDescribeResponse)
	for _, name := range req.Groups {
		d := kmsg.NewConsumerGroupDescribeResponseGroup()
		d.Group = name
		switch {
		case !s.allowed(r.conn, kmsg.ACLOperationDescribe, kmsg.ACLResourceTypeGroup, name):
			d.ErrorCode = kerr.GroupAuthorizationFailed.Code
		case name == "":
			d.ErrorCode = kerr.InvalidGroupID.Code
		default:
			s.groups.mu.Lock()
			d = s.groups.c.DescribeConsumer(name)
			s.groups.mu.Unlock()
			if !s.seesAssignments(r.conn, d.Members) {
				d = kmsg.NewConsumerGroupDescribeResponseGroup()
				d.Group, d.ErrorCode = name, kerr.TopicAuthorizationFailed.Code
			}
			if req.IncludeAuthorizedOperations && d.ErrorCode == 0 {
				d.AuthorizedOperations = s.authorized(r.conn, kmsg.ACLResourceTypeGroup, name)
			}
		}
		resp.Groups = append(resp.Groups, d)
	}
	return resp, nil
}

// seesAssignments reports whether the client may know of all topics that are assigned to the
// members. A subscription by regular expression would otherwise reveal the names of hidden topics.
func (s *server) seesAssignments(c *conn, members []kmsg.ConsumerGroupDescribeResponseGroupMember) bool {
	for i := range members {
		for _, t := range slices.Concat(members[i].Assignment.TopicPartitions, members[i].TargetAssignment.TopicPartitions) {
			if !s.allowed(c, kmsg.ACLOperationDescribe, kmsg.ACLResourceTypeTopic, t.Topic) {
				return false
			}
		}
	}
	return true
}
