package agent

import (
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/gemello/gemello/device/manifest"
	"github.com/gemello/gemello/edge/agent/lifecycle"
	"github.com/gemello/gemello/internal/redact"
)

// Status is a snapshot of the deployment and its modules. It contains no secret.
type Status struct {
	// Deployment and Routes are the outcomes that $edgeAgent and $edgeHub report.
	Deployment Outcome `json:"deployment"`
	Routes     Outcome `json:"routes"`
	// Activity says what the agent is doing for a deployment that is not applied yet.
	Activity string         `json:"activity,omitempty"`
	Modules  []ModuleStatus `json:"modules"` // in startup order, without the system modules
}

// Outcome is what became of one version of a twin's desired properties.
type Outcome struct {
	Version     int64  `json:"version"`
	Code        int    `json:"code"` // such as manifest.CodeApplied, or 0 before the first twin has arrived
	Description string `json:"description,omitempty"`
}

// ModuleStatus is the state of one module.
type ModuleStatus struct {
	Name        string           `json:"name"`
	Type        manifest.Type    `json:"type"`
	Image       string           `json:"image,omitempty"`
	Desired     manifest.Status  `json:"desired"`
	Status      lifecycle.Status `json:"status"`
	Description string           `json:"description,omitempty"`
	ExitCode    int              `json:"exitCode"`
	Restarts    int              `json:"restarts"`
	LastStart   time.Time        `json:"lastStart,omitzero"`
	LastExit    time.Time        `json:"lastExit,omitzero"`
}

// Status returns the current state.
func (a *Agent) Status() Status {
	a.mu.Lock()
	status := Status{Deployment: a.agent.outcome, Routes: a.hub.outcome, Activity: a.activity, Modules: []ModuleStatus{}}
	a.mu.Unlock()
	for _, s := range a.supervisor.states() {
		status.Modules = append(status.Modules, ModuleStatus{
			Name: s.Module.Name, Type: s.Module.Type, Image: s.Module.Image, Desired: s.Module.Status,
			Status: s.Status, Description: s.Description, ExitCode: s.ExitCode, Restarts: s.RestartCount,
			LastStart: s.LastStart, LastExit: s.LastExit,
		})
	}
	return status
}

// The longest descriptions of a deployment's outcome and of a module's state, in bytes.
const (
	maxOutcomeText = 4000
	maxModuleText  = 300
)

// describe makes the text of an error fit for a twin: one line of limited length. It also removes
// registry passwords, because an engine or a registry may repeat them in its errors.
func describe(text string, registries manifest.Registries, limit int) string {
	for _, r := range registries {
		text = redact.Text(text, r.Password)
	}
	text = strings.Map(func(r rune) rune {
		if unicode.IsControl(r) {
			return ' '
		}
		return r
	}, text)
	return clip(text, limit)
}

// clip shortens text to at most limit bytes, without splitting a character.
func clip(text string, limit int) string {
	if len(text) <= limit {
		return text
	}
	const ellipsis = "…"
	end := limit - len(ellipsis)
	for end > 0 && !utf8.RuneStart(text[end]) {
		end--
	}
	return text[:end] + ellipsis
}
