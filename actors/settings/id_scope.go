package settings

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
)

// IDScope holds the ID scope of the provisioning service. Every hub has the setting.
const IDScope = "id-scope"

type idScopeSetting struct {
	Version int    `json:"version"`
	Scope   string `json:"idScope"`
}

// IDScopeEntry returns the setting with the given ID scope.
func IDScopeEntry(scope string) Entry {
	value, _ := json.Marshal(idScopeSetting{1, scope}) // a number and a string always encode
	return Entry{Key: IDScope, Value: value}
}

// NewIDScopeEntry returns the setting with a random ID scope in Azure's form.
func NewIDScopeEntry() Entry {
	var random [4]byte
	rand.Read(random[:])
	return IDScopeEntry(fmt.Sprintf("0ne%X", random))
}

// IDScope returns the hub's ID scope.
func (s *Settings) IDScope() string {
	var setting idScopeSetting
	if json.Unmarshal(s.Get(IDScope), &setting) != nil {
		return ""
	}
	return setting.Scope
}
