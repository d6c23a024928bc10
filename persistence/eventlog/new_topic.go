package eventlog

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/gemello/gemello/internal/topicname"
)

// CheckNewTopic returns why a user must not create a topic with this name, or nil. It decides for
// the admin API, pipelines, routes and the hub's users on the Kafka port. isHub reports whether a
// hub of the given name uses the log.
func CheckNewTopic(name string, isHub func(hub string) bool) error {
	if err := topicname.Check(name); err != nil {
		return err
	}
	if strings.HasPrefix(name, "__") {
		return errors.New("a name that begins with __ is reserved for Kafka")
	}
	if strings.HasSuffix(name, "."+TopicDeviceLog) { // the log would take the topic for another hub
		return fmt.Errorf("a topic name that ends with .%s is reserved for hubs", TopicDeviceLog)
	}
	for i, c := range name {
		if hub := name[:i]; c == '.' && OwnTopic(hub, name) && isHub(hub) {
			return fmt.Errorf("the topic name is reserved for the hub %s", hub)
		}
	}
	return nil
}

// CheckNewTopic applies [CheckNewTopic] for a hub, and for the other hubs that it can see in this log.
func (l *Log) CheckNewTopic(ctx context.Context, hub, name string) error {
	if l.closedByHub(name) {
		return fmt.Errorf("the topic name is reserved for the hub %s", hub)
	}
	return CheckNewTopic(name, func(other string) bool {
		if other == hub {
			return true
		}
		_, err := l.Topic(ctx, HubTopic(other, TopicDeviceLog))
		return err == nil
	})
}
