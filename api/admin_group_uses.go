package api

import "github.com/gemello/gemello/api/rest"

// ownGroupUses says how the operations of this package apply a group of devices. An operation that is
// not listed is closed to limited users. Other packages set [rest.Route.Group] instead.
func ownGroupUses() map[string]rest.GroupUse {
	return map[string]rest.GroupUse{
		"openapi": rest.NoDevices,
		"get_ca":  rest.NoDevices,

		// Devices and twins.

		// Jobs.

		// Topics.
	}
}
