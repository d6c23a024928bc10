package eventlog

import (
	"context"
	"errors"
	"fmt"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// deniedError says that the node's Kafka user lacks an ACL on a topic. Kafka's own text names neither
// the operation nor the topic. The error that wraps a deniedError names the topic.
type deniedError struct {
	operation string // as Kafka's tools spell it
	cause     error
}

func (e *deniedError) Error() string {
	return fmt.Sprintf("the node's Kafka user lacks the right %s on this topic (TOPIC_AUTHORIZATION_FAILED); grant that ACL in Kafka", e.operation)
}

func (e *deniedError) Unwrap() error { return e.cause }

// MissingRight lets the API recognize the error without importing this package.
func (e *deniedError) MissingRight() string { return e.operation }

// Denied reports whether the log has refused a request because the node lacks a right on a topic.
func Denied(err error) bool { return errors.Is(err, kerr.TopicAuthorizationFailed) }

// needs names the operation in an error that is a denial, and returns any other error unchanged.
func needs(operation string, err error) error {
	if _, named := errors.AsType[*deniedError](err); named || !Denied(err) {
		return err
	}
	return &deniedError{operation, err}
}

// CheckRead returns an error if the log says that the node may not read a topic. It lets a command fail
// before it stores something that could never run. A missing topic or a failed request is no error.
func (l *Log) CheckRead(ctx context.Context, topic string) error {
	return l.checkRight(ctx, topic, "Read", kmsg.ACLOperationRead)
}

// CheckWrite is like [Log.CheckRead] for writing.
func (l *Log) CheckWrite(ctx context.Context, topic string) error {
	return l.checkRight(ctx, topic, "Write", kmsg.ACLOperationWrite)
}

// CheckConfigure is like [Log.CheckRead] for changing the topic's settings.
func (l *Log) CheckConfigure(ctx context.Context, topic string) error {
	return l.checkRight(ctx, topic, "AlterConfigs", kmsg.ACLOperationAlterConfigs)
}

// CheckGrow is like [Log.CheckRead] for adding partitions.
func (l *Log) CheckGrow(ctx context.Context, topic string) error {
	return l.checkRight(ctx, topic, "Alter", kmsg.ACLOperationAlter)
}

// CheckDelete is like [Log.CheckRead] for deleting the topic.
func (l *Log) CheckDelete(ctx context.Context, topic string) error {
	return l.checkRight(ctx, topic, "Delete", kmsg.ACLOperationDelete)
}

func (l *Log) checkRight(ctx context.Context, topic, name string, operation kmsg.ACLOperation) error {
	if !l.Remote() {
		return nil
	}
	req := kmsg.NewPtrMetadataRequest()
	req.Topics, req.IncludeTopicAuthorizedOperations = []kmsg.MetadataRequestTopic{{Topic: &topic}}, true
	if resp, err := req.RequestWith(ctx, watched(clientOf(l).Request)); err == nil && len(resp.Topics) == 1 {
		t := resp.Topics[0]
		// A log that describes a topic without listing Describe does not report rights at all.
		lacks := t.ErrorCode == 0 && t.AuthorizedOperations&(1<<kmsg.ACLOperationDescribe) != 0 && t.AuthorizedOperations&(1<<operation) == 0
		if lacks || t.ErrorCode == kerr.TopicAuthorizationFailed.Code {
			return fmt.Errorf("cannot use topic %s: %w", topic, &deniedError{name, kerr.TopicAuthorizationFailed})
		}
	}
	return nil
}
