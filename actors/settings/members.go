package settings

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/device"
)

// Member is followed by the name of a process that others may reach. Such entries tell a
// process that starts whom to join, and tell all processes which nodes should be running. They
// come and go with processes, so they are no part of the settings' version and wake nobody who
// follows the settings.
const Member = "member/"

// AdvertisedFor is how long an address stands; whoever is there renews it well before.
const AdvertisedFor = 24 * time.Hour

func isMember(key string) bool { return strings.HasPrefix(key, Member) }

// isPassing reports whether an entry changes by itself and nobody has to follow it: members,
// the progress of jobs on blobs, and console sign-ins.
func isPassing(key string) bool { return isMember(key) || key == BlobJobs || key == SignIns }

// SignIns holds the console's sessions and sign-in codes, sealed.
const SignIns = "sign-ins"

// maxExpired bounds the expired entries that are kept as the trace of dead nodes. Nodes that lose
// their data directory get a new name with each start, and would otherwise pile up.
const maxExpired = 100

type member struct {
	Address string    `json:"address"`
	Until   time.Time `json:"until"`
	// Node is set by processes that withdraw their entry when they stop cleanly. If such an
	// entry has no live process, the node has died.
	Node string `json:"node,omitempty"`
}

func (m *member) stands(now time.Time) bool { return m.Address != "" && now.Before(m.Until) }

// Process is a run of a node, with the address at which other nodes reach it.
type Process struct{ Name, Node, Address string }

// NodeOf returns the node's name that the name of a process begins with.
func NodeOf(process string) string { return process[:max(0, strings.LastIndexByte(process, '-'))] }

// Advertise publishes the address of a process for AdvertisedFor, and lists its node as
// expected. It replaces earlier processes of the node and those at the same address, and
// removes expired entries unless they are the trace of a dead node.
func (s *Settings) Advertise(ctx context.Context, process, address string, now time.Time) error {
	p := Process{Name: process, Node: NodeOf(process), Address: address}
	return s.Transact(ctx, func(values map[string][]byte) ([]Entry, error) {
		var entries []Entry
		var traces []string
		members := membersOf(values)
		for key, m := range members {
			switch {
			case key == Member+p.Name:
			case m.Address == p.Address, m.Node != "" && m.Node == p.Node, m.Node == "" && !m.stands(now):
				entries = append(entries, Entry{Key: key})
			case !m.stands(now):
				traces = append(traces, key)
			}
		}
		slices.SortFunc(traces, func(a, b string) int { return members[b].Until.Compare(members[a].Until) })
		for _, key := range traces[min(len(traces), maxExpired):] {
			entries = append(entries, Entry{Key: key})
		}
		v, err := json.Marshal(member{p.Address, now.Add(AdvertisedFor).UTC(), p.Node})
		return append(entries, Entry{Key: Member + p.Name, Value: v}), err
	})
}

// Withdraw removes the entry of a process, so that its node is not expected any more. audit
// may be nil.
func (s *Settings) Withdraw(ctx context.Context, process string, audit *device.SettingChange) error {
	return s.Put(ctx, Entry{Key: Member + process, Audit: audit})
}

// Expected returns the newest process of each node that has started and has neither stopped
// cleanly nor been forgotten, sorted by node.
func (s *Settings) Expected() []Process {
	var list []Process
	for key, m := range s.members() {
		if m.Node != "" {
			list = append(list, Process{strings.TrimPrefix(key, Member), m.Node, m.Address})
		}
	}
	slices.SortFunc(list, func(a, b Process) int { return strings.Compare(a.Node, b.Node) })
	return list
}

func (s *Settings) members() map[string]member {
	s.mu.Lock()
	defer s.mu.Unlock()
	return membersOf(s.values)
}

// Advertised returns the addresses that stand, in order.
func (s *Settings) Advertised(now time.Time) []string {
	addresses := map[string]struct{}{}
	for _, m := range s.members() {
		if m.stands(now) {
			addresses[m.Address] = struct{}{}
		}
	}
	return slices.Sorted(maps.Keys(addresses))
}

// membersOf returns the members by key. One that can't be read has no address.
func membersOf(values map[string][]byte) map[string]member {
	members := map[string]member{}
	for key, v := range values {
		if isMember(key) {
			var m member
			if json.Unmarshal(v, &m) != nil {
				m = member{}
			}
			members[key] = m
		}
	}
	return members
}

// AdvertisedProcesses returns the names of the processes whose addresses are still valid.
func (s *Settings) AdvertisedProcesses(now time.Time) (processes []string) {
	for key, m := range membersOf(s.all()) {
		if m.stands(now) {
			processes = append(processes, strings.TrimPrefix(key, Member))
		}
	}
	return processes
}
