package manifest

import (
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"
)

// Route sends the messages of a source that meet a condition to a sink.
type Route struct {
	Name      string
	Source    Source
	Condition string // the text after WHERE, or ""; the router compiles it
	Sink      Sink
	Priority  int // 0, the highest, to DefaultPriority
	// TTL is the route's own time to live, or else the deployment's. Zero means no expiry.
	TTL time.Duration
}

// Source selects messages by their sender. Module and output names match without regard to case.
type Source struct {
	Devices     bool // telemetry of devices
	Modules     bool // telemetry of modules, narrowed by the next three fields
	Module      string
	NeedsOutput bool // only messages that name an output
	Output      string
	TwinChanges bool // changes of reported properties
}

// Sink is the input of a module, or $upstream if it is the zero value.
type Sink struct{ Module, Input string }

// Upstream reports whether the sink is the parent hub.
func (s Sink) Upstream() bool { return s.Module == "" }

func (s Sink) String() string {
	if s.Upstream() {
		return "$upstream"
	}
	return `BrokeredEndpoint("/modules/` + s.Module + "/inputs/" + s.Input + `")`
}

// The condition is matched greedily, so it may contain the word INTO in a string.
var (
	routePattern = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?is)^\s*(?:SELECT\s*\*\s*)?FROM\s*(/\S*)\s+(?:WHERE\b(.*)\b)?INTO(?:\s+|\b)(\$.*?|\b\w.*?)[\s;]*$`)
	})
	sinkPattern = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`(?i)^BrokeredEndpoint\s*\(\s*["']\s*/?modules/([^/"'\s]+)/inputs/([^/"'\x00-\x1f]*[^/"'\x00-\x20])/?\s*["']\s*\)$`)
	})
)

// ParseRoute reads "[SELECT *] FROM source [WHERE condition] INTO sink". The route has the default
// priority, and neither a name nor a time to live.
func ParseRoute(text string) (Route, error) {
	at := routePattern().FindStringSubmatchIndex(text)
	if at == nil {
		return Route{}, Unreadable("cannot read %.200q; write FROM source [WHERE condition] INTO sink, such as FROM /messages/* INTO $upstream", text)
	}
	r := Route{Priority: DefaultPriority}
	if at[4] >= 0 {
		if r.Condition = strings.TrimSpace(text[at[4]:at[5]]); r.Condition == "" {
			return Route{}, Unreadable("the condition after WHERE is missing")
		}
	}
	var err error
	if r.Source, err = parseSource(text[at[2]:at[3]]); err != nil {
		return Route{}, err
	}
	if r.Sink, err = parseSink(text[at[6]:at[7]]); err != nil {
		return Route{}, err
	}
	return r, nil
}

// parseSource reads a prefix of /messages/modules/M/outputs/O or of /twinChangeNotifications. A
// prefix ends at a whole segment, with or without "*".
func parseSource(text string) (Source, error) {
	path := strings.Trim(strings.TrimSuffix(text, "*"), "/")
	parts := strings.SplitN(path, "/", 5) // the name of an output may contain slashes
	is := func(i int, word string) bool { return len(parts) <= i || strings.EqualFold(parts[i], word) }
	switch {
	case path == "":
		return Source{Devices: true, Modules: true, TwinChanges: true}, nil
	case strings.EqualFold(path, "twinChangeNotifications"):
		return Source{TwinChanges: true}, nil
	case is(0, "messages") && is(1, "modules") && is(3, "outputs") && !strings.Contains(path, "*") && !slices.Contains(parts, ""):
		s := Source{Devices: len(parts) == 1, Modules: true, NeedsOutput: len(parts) > 3}
		if len(parts) > 2 {
			s.Module = parts[2]
		}
		if len(parts) > 4 {
			s.Output = parts[4]
		}
		return s, nil
	}
	return Source{}, Unreadable("unknown source %.200q; use /*, /messages/*, /messages/modules/*, /messages/modules/MODULE/*, /messages/modules/MODULE/outputs/OUTPUT or /twinChangeNotifications", text)
}

func parseSink(text string) (Sink, error) {
	if strings.EqualFold(text, "$upstream") {
		return Sink{}, nil
	}
	m := sinkPattern().FindStringSubmatch(text)
	if m == nil {
		return Sink{}, Unreadable(`unknown sink %.200q; use $upstream or BrokeredEndpoint("/modules/MODULE/inputs/INPUT")`, text)
	}
	if err := checkName(m[1]); err != nil {
		return Sink{}, Unreadable("the sink names the module %.128q: %v", m[1], err)
	}
	if len(m[2]) > MaxNameLength {
		return Sink{}, Unreadable("the name of the sink's input has %d bytes; at most %d are allowed", len(m[2]), MaxNameLength)
	}
	return Sink{Module: m[1], Input: m[2]}, nil
}
