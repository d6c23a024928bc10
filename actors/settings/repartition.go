package settings

import (
	"fmt"
	"strings"
)

// CheckRepartition returns an error unless a restore with another number of partitions knows what to do
// with a setting. Every key of the settings topic must be listed here or in [OfTheLog].
func CheckRepartition(key string) error {
	if OfTheLog(key) {
		return nil // no restore keeps it
	}
	switch kind, _, _ := strings.Cut(key, "/"); kind {
	case "hub", "policies", "ipfilter", "routing", "edge-routes", "rules", "cluster", "server-ca", "admin-token", "files-key",
		"bridge-sessions", "id-scope", "enrollment-group", "linked-hub", "user", "configuration", "update",
		"reference", "reference-data", "reference-problem", "edge-file", "edge-file-data":
		// These name no partition and no offset.
	case "indexes":
		// The setting has only the paths. Each partition builds its index entries from its devices.
	case "pipeline":
		// A pipeline's offsets are in settings of their own, which are of the log.
	case "sink":
		// A sink's start offsets, positions and file names are bound to the ID of its topic, and the
		// restored topics have new IDs.
	default:
		return fmt.Errorf("cannot change the number of partitions, because this version of gemello does not know the setting %.200q; use the version that created the backup", key)
	}
	return nil
}
