package api

import "github.com/gemello/gemello/api/rest"

// ownGroupUses says how the operations of this package apply a group of devices. An operation that is
// not listed is closed to limited users. Other packages set [rest.Route.Group] instead.
func ownGroupUses() map[string]rest.GroupUse {
	return map[string]rest.GroupUse{
		"openapi": rest.NoDevices,
		"get_ca":  rest.NoDevices,

		// Devices and twins.
		"status":               rest.Filtered,
		"health":               rest.Filtered,
		"statistics":           rest.Filtered,
		"live":                 rest.Filtered, // each kind of feed has its own declaration in liveKinds
		"query":                rest.Filtered,
		"list_devices":         rest.Filtered,
		"list_files":           rest.Filtered,
		"list_refusals":        rest.Filtered,
		"get_device":           rest.PathDevice,
		"list_modules":         rest.PathDevice,
		"get_module":           rest.PathDevice,
		"device_events":        rest.PathDevice,
		"get_latest":           rest.PathDevice,
		"list_commands":        rest.PathDevice,
		"send_command":         rest.PathDevice,
		"purge_commands":       rest.PathDevice,
		"get_twin":             rest.PathDevice,
		"patch_twin":           rest.PathDevice,
		"replace_twin":         rest.PathDevice,
		"get_module_twin":      rest.PathDevice,
		"patch_module_twin":    rest.PathDevice,
		"replace_module_twin":  rest.PathDevice,
		"twin_history":         rest.PathDevice,
		"twin_diff":            rest.PathDevice,
		"invoke_method":        rest.PathDevice,
		"invoke_module_method": rest.PathDevice,

		// Jobs.
		"list_jobs":  rest.Filtered,
		"get_job":    rest.Filtered,
		"create_job": rest.Filtered,
		"cancel_job": rest.Filtered,

		// Topics.
		"list_topics": rest.NoDevices,
		"tail_topic":  rest.Filtered,
	}
}
