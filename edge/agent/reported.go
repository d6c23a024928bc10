package agent

import (
	"cmp"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/manifest"
	"github.com/gemello/gemello/edge/agent/lifecycle"
)

const (
	// maxReport leaves room in the twin for the time of the report.
	maxReport = device.MaxReportedSize - 256
	// maxClients is the part of the report of $edgeHub that its clients may fill.
	maxClients = 28 << 10
	// maxAllow is the size of the largest edge.allow that $edgeAgent reports.
	maxAllow = device.MaxTwinString
)

// Connection is a device or module that has connected to the gateway.
type Connection struct {
	ID                              string // "device" or "device/module"
	Connected                       bool
	LastConnected, LastDisconnected time.Time
}

// Store describes the messages that are meant for the hub.
type Store struct {
	Messages, Bytes int64            // the backlog
	Dropped         map[string]int64 // by reason
}

// common returns the members that both system modules report.
func (a *Agent) common(schema string, o Outcome) object {
	doc := object{"schemaVersion": cmp.Or(schema, "1.0"), "version": object{"version": a.o.Version}}
	if o.Code != 0 {
		doc["lastDesiredVersion"] = o.Version
		doc["lastDesiredStatus"] = object{"code": o.Code, "description": o.Description}
	}
	return doc
}

// agentDocument returns the reported properties of $edgeAgent.
func (a *Agent) agentDocument() (object, sources) {
	// The outcome is read before the modules, so a report of success never shows older modules.
	a.mu.Lock()
	outcome, d := a.agent.outcome, a.current.agent
	a.mu.Unlock()
	modules := object{}
	states := a.supervisor.states()
	for _, s := range states {
		modules[s.Module.Name] = moduleDocument(s)
	}
	doc := a.common(d.SchemaVersion, outcome)
	doc["runtime"] = object{"type": "docker", "platform": object{"os": runtime.GOOS, "architecture": runtime.GOARCH, "version": a.o.Version}}
	doc["systemModules"] = object{"edgeAgent": a.systemDocument(d.EdgeAgent), "edgeHub": a.systemDocument(d.EdgeHub)}
	doc["modules"] = modules
	if size(a.o.Allow) <= maxAllow {
		doc["edgeAllow"] = append([]string{}, a.o.Allow...) // an empty list, because null would mean unknown
	}

	// A deployment can fill its own twin, and then its report would not fit. The outcome must get
	// through, so details go first, and whole modules last.
	for _, member := range []string{"lastRestartTimeUtc", "imagePullPolicy", "statusDescription", "lastExitTimeUtc", "lastStartTimeUtc", "version"} {
		if size(doc) <= maxReport {
			break
		}
		for _, m := range modules {
			delete(m.(object), member)
		}
	}
	for _, s := range slices.Backward(states) {
		if size(doc) > maxReport {
			delete(modules, s.Module.Name)
		}
	}
	return doc, sources{}
}

func (a *Agent) systemDocument(m manifest.SystemModule) object {
	doc := object{
		"type": cmp.Or(m.Type, string(manifest.Docker)), "status": string(manifest.Running), "restartPolicy": string(manifest.RestartAlways),
		"runtimeStatus": string(lifecycle.Running), "statusDescription": "built into the gateway", "exitCode": 0, "restartCount": 0,
		"settings": object{"image": m.Image},
	}
	if m.Version != "" {
		doc["version"] = m.Version
	}
	setTime(doc, "lastStartTimeUtc", a.started)
	return doc
}

// moduleDocument describes a module. It leaves out env and all settings but the image, which may
// hold secrets and would double the size of the deployment.
func moduleDocument(s lifecycle.State) object {
	m := s.Module
	doc := object{
		"type": string(m.Type), "status": string(m.Status), "restartPolicy": string(m.RestartPolicy), "settings": object{},
		"runtimeStatus": string(s.Status), "statusDescription": clip(cmp.Or(s.Description, string(s.Status)), maxModuleText),
		"exitCode": s.ExitCode, "restartCount": s.RestartCount,
	}
	if m.Image != "" {
		doc["settings"] = object{"image": m.Image}
	}
	if m.Type == manifest.Docker {
		doc["imagePullPolicy"] = string(m.PullPolicy)
	}
	if m.Version != "" {
		doc["version"] = m.Version
	}
	if m.StartupOrder != manifest.LastStartupOrder {
		doc["startupOrder"] = m.StartupOrder
	}
	setTime(doc, "lastStartTimeUtc", s.LastStart)
	setTime(doc, "lastExitTimeUtc", s.LastExit)
	setTime(doc, "lastRestartTimeUtc", s.LastRestart)
	return doc
}

func setTime(doc object, name string, t time.Time) {
	if !t.IsZero() {
		doc[name] = device.FormatTime(t)
	}
}

// hubDocument returns the reported properties of $edgeHub.
func (a *Agent) hubDocument() (object, sources) {
	a.mu.Lock()
	outcome, hub := a.hub.outcome, cmp.Or(a.current.hub, &manifest.Hub{})
	a.mu.Unlock()
	connections, connectionsChanged := a.o.Connections()
	store, storeChanged := a.o.Store()

	doc := a.common(hub.SchemaVersion, outcome)
	doc["clients"], doc["clientCount"] = clientsDocument(connections)
	backlog, dropped := object{"messages": store.Messages, "bytes": store.Bytes}, object{}
	for reason, n := range store.Dropped {
		dropped[twinKey(reason)] = n
	}
	doc["storeAndForward"] = object{"backlog": backlog, "dropped": dropped}
	return doc, sources{connectionsChanged, storeChanged}
}

// clientsDocument lists as many clients as fit, and counts all of them. Connected modules come
// first, then connected devices. Within each group the order is by ID, so the selection changes little.
func clientsDocument(all []Connection) (clients, count object) {
	rank := func(c Connection) int {
		switch {
		case strings.Contains(c.ID, "/") && c.Connected:
			return 0
		case c.Connected:
			return 1
		}
		return 2
	}
	all = slices.SortedFunc(slices.Values(all), func(x, y Connection) int {
		return cmp.Or(cmp.Compare(rank(x), rank(y)), strings.Compare(x.ID, y.ID))
	})
	clients = object{}
	room, connected := maxClients, 0
	for _, c := range all {
		status := "Disconnected"
		if c.Connected {
			status = "Connected"
			connected++
		}
		if room < 0 {
			continue
		}
		key, doc := twinKey(c.ID), object{"status": status}
		setTime(doc, "lastConnectedTimeUtc", c.LastConnected)
		setTime(doc, "lastDisconnectedTimeUtc", c.LastDisconnected)
		if room -= len(key) + size(doc); room >= 0 {
			clients[key] = doc
		}
	}
	return clients, object{"known": len(all), "connected": connected, "omitted": len(all) - len(clients)}
}

// twinKey percent-encodes the characters that an ID may contain but the name of a property may not.
func twinKey(id string) string {
	if !strings.ContainsAny(id, "%.$ ") {
		return id
	}
	return strings.NewReplacer("%", "%25", ".", "%2E", "$", "%24", " ", "%20").Replace(id)
}
