package registry

import (
	"github.com/gemello/gemello/actors/partition/devices"
	"github.com/gemello/gemello/device"
	"github.com/gemello/gemello/device/campaign"
	"github.com/gemello/gemello/device/enrollment"
)

// Errors are those that callers of other processes look for, by the names that these know
// them by.
func Errors() map[string]error {
	return map[string]error{
		"device.configuration-exists":    device.ErrConfigurationExists,
		"device.configuration-not-found": device.ErrConfigurationNotFound,
		"device.configuration-quota":     device.ErrConfigurationQuota,
		"device.configuration-content":   device.ErrConfigurationContent,
		"device.target-condition":        device.ErrTargetCondition,
		"device.metric-query":            device.ErrMetricQuery,
		"device.format":                  device.ErrFormat,
		"device.argument":                device.ErrArgument,
		"device.too-large":               device.ErrTooLarge,
		"device.not-found":               device.ErrNotFound,
		"device.exists":                  device.ErrExists,
		"device.precondition":            device.ErrPrecondition,
		"device.queue-full":              device.ErrQueueFull,
		"device.lock-lost":               device.ErrLockLost,
		"device.module-not-found":        device.ErrModuleNotFound,
		"device.module-exists":           device.ErrModuleExists,
		"device.too-many-modules":        device.ErrTooManyModules,
		"device.scope":                   device.ErrScope,
		"device.busy":                    device.ErrBusy,
		"device.device-limit":            device.ErrDeviceLimit,
		"device.unavailable":             device.ErrUnavailable,
		"device.no-object":               device.ErrNoObject,
		"device.no-history":              device.ErrNoHistory,
		"device.corrupt":                 device.ErrCorrupt,
		"device.job-exists":              device.ErrJobExists,
		"device.job-not-found":           device.ErrJobNotFound,
		"device.job-ended":               device.ErrJobEnded,
		"device.job-quota":               device.ErrJobQuota,
		"device.not-online":              device.ErrNotOnline,
		"device.connection":              device.ErrConnection,
		"device.no-answer":               device.ErrNoAnswer,
		"device.bad-answer":              device.ErrBadAnswer,
		"device.repeated":                device.ErrRepeated,
		"device.expired":                 device.ErrExpired,
		"device.revoked":                 device.ErrRevoked,
		"device.certificate":             device.ErrCertificate,
		"campaign.exists":                campaign.ErrExists,
		"campaign.not-found":             campaign.ErrNotFound,
		"campaign.state":                 campaign.ErrState,
		"campaign.stale":                 campaign.ErrStale,
		"enrollment.exists":              enrollment.ErrExists,
		"enrollment.not-found":           enrollment.ErrNotFound,
		"enrollment.no-registration":     enrollment.ErrNoRegistration,
		"devices.session":                devices.ErrSession,
		"devices.routing":                devices.ErrRouting,
	}
}
