package agent

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"

	"github.com/gemello/gemello/device/credential"
	"github.com/gemello/gemello/device/manifest"
	"github.com/gemello/gemello/internal/wholefile"
)

// documents are the desired properties of both system modules.
type documents struct {
	Agent json.RawMessage `json:"edgeAgent,omitempty"`
	Hub   json.RawMessage `json:"edgeHub,omitempty"`
}

func (d documents) equal(other documents) bool {
	return bytes.Equal(d.Agent, other.Agent) && bytes.Equal(d.Hub, other.Hub)
}

// deployment is a pair of documents that have been parsed. A half that has never been deployed is
// zero, and so the zero value is what a new gateway runs.
type deployment struct {
	documents
	agent manifest.Agent
	hub   *manifest.Hub
}

// with returns the deployment that results from new documents. A document that holds no deployment
// leaves its half as it is, so that routes can be deployed without modules and the other way round.
func (d deployment) with(docs documents) (deployment, error) {
	switch agent, err := manifest.ParseAgent(docs.Agent); manifest.Code(err) {
	case manifest.CodeApplied:
		d.Agent, d.agent = docs.Agent, agent
	case manifest.CodeEmpty:
	default:
		return d, err
	}
	switch hub, err := manifest.ParseHub(docs.Hub); manifest.Code(err) {
	case manifest.CodeApplied:
		d.Hub, d.hub = docs.Hub, &hub
	case manifest.CodeEmpty:
	default:
		return d, err
	}
	return d, nil
}

func (d deployment) names() []string {
	names := make([]string, len(d.agent.Modules))
	for i, m := range d.agent.Modules {
		names[i] = m.Name
	}
	return names
}

// has reports whether the deployment has the module with the same settings.
func (d deployment) has(m manifest.Module) bool {
	own, ok := d.agent.Module(m.Name)
	return ok && own.Fingerprint() == m.Fingerprint()
}

// The file of the last good deployment is described in docs/internals/formats/edge-deployment.md.
const (
	fileVersion = 1
	sealContext = "edge/deployment"
)

// save replaces the file. The whole content is sealed, because variables and createOptions hold
// secrets as often as registryCredentials do.
func save(file string, sealer *credential.Sealer, docs documents) error {
	// Unlike json.Marshal, this keeps the documents byte for byte, so they can be compared later.
	var members []string
	if docs.Agent != nil {
		members = append(members, `"edgeAgent":`+string(docs.Agent))
	}
	if docs.Hub != nil {
		members = append(members, `"edgeHub":`+string(docs.Hub))
	}
	sealed, err := sealer.Seal([]byte("{"+strings.Join(members, ",")+"}"), sealContext)
	if err != nil {
		return err
	}
	return wholefile.Write(file, slices.Concat([]byte{fileVersion}, sealed), 0o600)
}

// load returns the deployment in the file, or the zero deployment if there is no file or an error.
func load(file string, sealer *credential.Sealer) (deployment, error) {
	var none deployment
	b, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return none, nil
	} else if err != nil {
		return none, err
	}
	if len(b) == 0 || b[0] != fileVersion {
		return none, fmt.Errorf("%s is damaged, or was written by a later version of gemello", file)
	}
	var docs documents
	if b, err = sealer.Open(b[1:], sealContext); err == nil {
		err = json.Unmarshal(b, &docs)
	}
	if err != nil {
		return none, fmt.Errorf("cannot read %s: %w", file, err)
	}
	d, err := none.with(docs)
	if err != nil {
		return none, fmt.Errorf("cannot read %s: %w", file, err)
	}
	return d, nil
}
