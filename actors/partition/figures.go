package partition

import "github.com/gemello/gemello/windows"

// Figures are what a core knows about itself, summed since it was built where
// they are counters (semantics 17).
type Figures struct {
	Pipelines []PipelineFigures
	Devices   int64 // identities kept
	Routing   RoutingFigures
	Commands  CommandFigures
	Sessions  int64 // that wait for their client
	Latest    LatestFigures
}

// Growth is by how much a counter has grown since it was read last. A core counts from
// zero again when it starts anew.
func Growth(now, last int64) int64 {
	if now < last {
		return now
	}
	return now - last
}

// PipelineFigures are those of one pipeline on one partition.
type PipelineFigures struct {
	Name        string
	In          int64 // records that reached its timeline
	Out         int64 // rows
	Late        int64
	OutOfOrder  int64
	Early       int64
	Adjusted    int64 // records whose time a policy moved
	Dropped     int64 // records that a policy kept from the windows
	PastGrace   int64
	TsInvalid   int64
	RowErrors   int64
	DeadLetters int64
	KeyMismatch int64 // records whose partition key is not the one they are grouped by
	NoWindow    int64
	OtherDevice int64  // records of devices whose payload has another deviceId than the query sees
	TsReason    string `json:",omitempty"` // why the last of TsInvalid had no time
	Malformed   int64  // of DeadLetters: records and events that can't be read in its format
	TooLarge    int64  // of DeadLetters: records and events beyond a size limit
	Unreadable  string `json:",omitempty"` // why the last of Malformed and TooLarge was rejected
	IdleTicks   int64
	Watermark   windows.Tick
	Arrival     windows.Tick
	OpenWindows int
	OpenKeys    int
	StateBytes  int64
	Work        int64 // records that it has looked at itself: what the core's time is shared out by, with Out
	Suspended   bool

	Actors        bool  `json:",omitempty"` // the pipeline has an actor on this partition
	ActorKeys     int64 `json:",omitempty"` // that have state or timers
	ActorMessages int64 `json:",omitempty"` // calls of onMessage
	ActorTimers   int64 `json:",omitempty"` // calls of onTimer

	Duplicates      int64 `json:",omitempty"` // records that DEDUPLICATE BY has dropped
	Tombstones      int64 `json:",omitempty"` // records with a key and without a value, which were skipped
	Compared        int64 `json:",omitempty"` // records that have all values of DEDUPLICATE BY
	Uncompared      int64 `json:",omitempty"` // records with a NULL among those values
	GatewayAdjusted int64 `json:",omitempty"` // of Adjusted: messages that an edge gateway has forwarded
	UnknownAliases  int64 `json:",omitempty"` // metrics of Sparkplug that kept the number of their alias
	Holds           bool  `json:",omitempty"` // a query has HOLD
	BirthsDropped   int64 `json:",omitempty"` // births of Sparkplug that were beyond a limit of memory

	// Due is the least watermark at which a pipeline on the shuffle topic has work; 0: unknown. Sent is the
	// time of the newest row or partial that the pipeline has sent to that topic.
	Due  windows.Tick `json:",omitempty"`
	Sent windows.Tick `json:",omitempty"`

	// SlowsOthers is the pipeline's share of the core's work in percent if that slows down the core's
	// other pipelines, and otherwise 0. The core leaves it to its caller, who has a clock.
	SlowsOthers int `json:",omitempty"`
}

// RoutingFigures count messages by what became of them.
type RoutingFigures struct {
	Routed    int64 // matched a route
	Fallback  int64 // went to the built-in endpoint for want of a route
	Unmatched int64 // dropped: no route, and the fallback is off or does not take them
	Refused   int64 // sent to the dead-letter topic: the sender was disabled or deleted
	TooLarge  int64 // copies dropped: over MaxMessage with their enrichments
	Suspended int64 // copies dropped: the endpoint's topic refused records
	Endpoints []EndpointFigures
	Routes    []EndpointFigures // by route: messages that matched
}

// EndpointFigures count the copies for an endpoint or the matches of a route.
type EndpointFigures struct {
	Name  string
	Count int64
}

// CommandFigures count what happened to commands since the core was built;
// Queued is how many there are. What a replay repeats is not counted again.
type CommandFigures struct {
	Queued    int64
	Enqueued  int64
	Refused   int64 // the queue was full, or the command invalid
	Delivered int64 // deliveries begun
	Completed int64
	Abandoned int64 // put back into the queue by the device
	Returned  int64 // put back, as a lock timed out or a connection was lost
	Rejected  int64
	Expired   int64
	Exceeded  int64 // delivered as often as they may be
	Purged    int64
}

// DeadLetters counts the commands that ended as dead letters.
func (f *CommandFigures) DeadLetters() int64 { return f.Rejected + f.Expired + f.Exceeded }

// LatestFigures count the messages that a devices core has read for latest values.
type LatestFigures struct {
	Merged    int64
	Truncated int64 // merged into values that are marked as truncated; not counted in Merged
	Skipped   int64 // the body was not JSON or had no fields
	TooOld    int64 // readings, not messages: see latest.TooOld
}
