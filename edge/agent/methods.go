package agent

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"time"

	"github.com/gemello/gemello/device/manifest"
	"github.com/gemello/gemello/edge/agent/lifecycle"
	"github.com/gemello/gemello/internal/pause"
	"github.com/gemello/gemello/internal/plainjson"
)

// methodTimeout keeps an answer within the 30 seconds that a caller waits by default.
const methodTimeout = 25 * time.Second

// methodError is the answer to a direct method that has failed.
type methodError struct {
	status  int
	message string
}

func (e *methodError) Error() string { return e.message }

func fail(status int, format string, args ...any) error {
	return &methodError{status, fmt.Sprintf(format, args...)}
}

// method answers a direct method of $edgeAgent.
func (a *Agent) method(ctx context.Context, name string, payload []byte) (int, []byte) {
	ctx, cancel := context.WithTimeout(ctx, methodTimeout)
	defer cancel()
	var response []byte
	var err error
	switch strings.ToLower(name) {
	case "ping":
	case "restartmodule":
		err = a.restartModule(ctx, payload)
	case "getmodulelogs":
		response, err = a.moduleLogs(ctx, payload)
	case "uploadmodulelogs", "uploadsupportbundle", "gettaskstatus":
		err = fail(http.StatusNotImplemented, "the method %s is not supported; use GetModuleLogs", name)
	default:
		err = fail(http.StatusNotFound, "unknown method %.64q; use ping, RestartModule or GetModuleLogs", name)
	}
	if err == nil {
		return http.StatusOK, response
	}
	status := http.StatusInternalServerError
	if e, ok := errors.AsType[*methodError](err); ok {
		status = e.status
	}
	return status, plainjson.Encode(object{"message": describe(err.Error(), nil, maxOutcomeText)})
}

// readRequest reads the payload of a method. Some tools send the JSON text as a string.
func readRequest(payload []byte, request any, example string) error {
	var text string
	if json.Unmarshal(payload, &text) == nil {
		payload = []byte(text)
	}
	var schema struct{ SchemaVersion any }
	if json.Unmarshal(payload, &schema) != nil || json.Unmarshal(payload, request) != nil {
		return fail(http.StatusBadRequest, "cannot read the payload; send JSON such as %s", example)
	}
	if major, _, _ := strings.Cut(fmt.Sprint(schema.SchemaVersion), "."); schema.SchemaVersion != nil && major != "1" {
		return fail(http.StatusBadRequest, `the schemaVersion of the payload is not supported; use "1.0"`)
	}
	return nil
}

// systemModule returns the ID of the system module that name stands for, or "".
func systemModule(name string) string {
	for _, id := range []string{manifest.AgentID, manifest.HubID} {
		if strings.EqualFold(strings.TrimPrefix(name, "$"), id[1:]) {
			return id
		}
	}
	return ""
}

// restartModule stops a module if it runs, and returns when it has been started again.
func (a *Agent) restartModule(ctx context.Context, payload []byte) error {
	const example = `{"schemaVersion":"1.0","id":"MODULE"}`
	var request struct{ ID string }
	if err := readRequest(payload, &request, example); err != nil {
		return err
	}
	name, s := request.ID, a.supervisor
	switch {
	case name == "":
		return fail(http.StatusBadRequest, "the payload names no module; send JSON such as %s", example)
	case systemModule(name) != "":
		return fail(http.StatusBadRequest, "%s is built into the gateway and cannot be restarted alone; restart the gateway", name)
	}
	var accepted bool
	s.update(func(time.Time) { accepted = s.machine.Restart(name) })
	if _, known := s.state(name); !known {
		return fail(http.StatusNotFound, "the deployment has no module %.128q", name)
	} else if !accepted {
		return fail(http.StatusBadRequest, `module %q has the status "stopped" in the deployment; deploy it with the status "running"`, name)
	}
	a.events.add(slog.LevelInfo, manifest.AgentID, "restarting a module on request", "module", name)
	if pause.Until(ctx, func() (bool, <-chan struct{}) {
		s.mu.Lock()
		defer s.mu.Unlock()
		return !s.machine.Restarting(name), s.changed.next()
	}) != nil {
		return fail(http.StatusGatewayTimeout, "module %q has not started yet; the restart continues", name)
	}
	if state, _ := s.state(name); state.StartFailed {
		return fmt.Errorf("module %q: %s", name, state.Description)
	}
	return nil
}

// state returns the state of a module, and whether the deployment has the module.
func (s *supervisor) state(name string) (lifecycle.State, bool) {
	for _, state := range s.states() {
		if state.Module.Name == name {
			return state, true
		}
	}
	return lifecycle.State{}, false
}
