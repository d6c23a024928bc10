package problemapi

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"

	"github.com/gemello/gemello/internal/warning"
)

// MaxDevices limits [Entry.Devices].
const MaxDevices = 100

// List is the response to GET problems.
type List struct {
	// Problems has the worst problem first, and so has Dismissed.
	Problems  []Entry `json:"problems"`
	Dismissed []Entry `json:"dismissed"`
	// Unchecked says for each part of the hub that did not answer why the list may lack its problems.
	Unchecked map[string]string `json:"unchecked,omitempty"`
}

// Entry is a problem in the list.
type Entry struct {
	// ID follows from the code and the subject, so it is the same on each node and after a restart.
	ID string `json:"id"`
	warning.Problem

	// Devices has the sorted IDs of up to MaxDevices devices that have the problem.
	Devices []string `json:"devices,omitempty"`
	// Nodes names the nodes that report the problem, unless all nodes do.
	Nodes []string `json:"nodes,omitempty"`
	// Dismissal is set if the problem is dismissed.
	Dismissal *Signature `json:"dismissal,omitempty"`
}

// Rank gives the entries their IDs and whole sentences, and sorts them with the worst first. Of the entries
// with the same code and subject, only the worst remains.
func Rank(entries []Entry) []Entry {
	for i := range entries {
		sum := sha256.Sum256([]byte(entries[i].Code + "\n" + entries[i].Subject))
		entries[i].ID = hex.EncodeToString(sum[:4])
		entries[i].Message, entries[i].Action = warning.Sentence(entries[i].Message), warning.Sentence(entries[i].Action)
	}

	// The counts are no part of the order, because a list that reorders itself is hard to read and to click.
	slices.SortStableFunc(entries, func(a, b Entry) int {
		return cmp.Or(b.Severity.Rank()-a.Severity.Rank(), strings.Compare(a.Subject, b.Subject), strings.Compare(a.Code, b.Code))
	})

	seen := map[string]bool{}
	return slices.DeleteFunc(entries, func(e Entry) bool {
		isRepeat := seen[e.ID]
		seen[e.ID] = true
		return isRepeat
	})
}
