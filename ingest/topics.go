package ingest

import "github.com/gemello/gemello/internal/mqtttopic"

// TopicLink is a Link that can send commands and method calls on MQTT topics outside Azure's
// conventions. The links of an edge gateway cannot.
type TopicLink interface {
	// Filters tells the hub all generic subscriptions that the client has now. It does not block.
	Filters(mqtttopic.Set)
}

// TopicRequest is a method call that is published on an MQTT topic. The client's next message on
// ResponseTopic answers it.
type TopicRequest struct {
	RID                  string // as in Session.Method
	Topic, ResponseTopic string
	Body                 []byte
}

// TopicSession is the Session of a client that has called [TopicLink.Filters].
type TopicSession interface {
	// Request publishes a request, and passes the answer to Link.MethodResponse. It replaces an earlier
	// request with the same response topic. It never blocks, and returns false if the request cannot
	// reach the client.
	Request(TopicRequest) bool
}
