package pipeline

import "encoding/hex"

// Former is what a run needs in order to continue the state that an earlier release has left. Only package
// migration fills it in. Every run that began later has the zero value.
type Former struct {
	// Migrated says that the release may have evaluated the run's input in another way.
	Migrated bool `json:"migrated,omitempty"`
	// IDs has the ID under which the state is stored, by the ID that a query would get now. Both lack the
	// name of the pipeline.
	IDs Names `json:"ids,omitempty"`
	// Counters says that the stored state of INCREASE may have the layout of the release.
	Counters bool `json:"counters,omitempty"`
	// WholeKeys says that the stored state of HOLD has a series for each group, and not for each meter.
	WholeKeys bool `json:"wholeKeys,omitempty"`
	// StandIn is empty unless the query no longer compiles. The cores then compile this text instead, only to
	// keep the place of the suspended run.
	StandIn string `json:"standIn,omitempty"`
}

// idLength is how many bytes of a hash make the ID of a query.
const idLength = 8

// keepID returns a hash that gives the stored ID, if the hash of the same query was another one.
func (f *Former) keepID(hash [32]byte) [32]byte {
	if f.IDs == "" {
		return hash
	}

	stored, err := hex.DecodeString(f.IDs.Map()[hex.EncodeToString(hash[:idLength])])
	if err == nil {
		copy(hash[:idLength], stored)
	}
	return hash
}
