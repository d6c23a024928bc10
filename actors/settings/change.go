package settings

import (
	"context"

	"github.com/gemello/gemello/device"
)

// Settings whose values their users make and read; keys of the settings topic.
const (
	Policies = "policies" // shared access policies, keys sealed
	IPFilter = "ipfilter" // rules for the addresses of clients
	// FilesKey is the key of the hub's storage account, sealed. It is absent until the first rotation.
	FilesKey = "files-key"
	// BlobJobs are the imports and exports through blobs, sealed. They are no part of the
	// settings' version and of backups.
	BlobJobs = "blob-jobs"
	// KeyReplaced is present once the hub was restored without its hub key. It is sealed with the new key.
	KeyReplaced = "key-replaced"
	// BridgeSessions lists the MQTT sessions of the hub's bridges.
	BridgeSessions = "bridge-sessions"

	Clustered  = "cluster"     // {}: the hub has several nodes, or had
	ServerCA   = "server-ca"   // the CAs of the server certificates, sealed
	AdminToken = "admin-token" // of the admin interface, sealed
)

// NextChange returns a channel that is closed when any setting changes next, on this node
// or another.
func (s *Settings) NextChange() <-chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.changed
}

// Change replaces the value of a setting by what change makes of it, as [Settings.Transact]
// does; nil deletes it. The audit record is durable before the change is made; without it
// there is no change. The error is change's, or that of the log.
func (s *Settings) Change(ctx context.Context, c device.SettingChange, change func(old []byte) ([]byte, error)) error {
	return s.Transact(ctx, func(values map[string][]byte) ([]Entry, error) {
		value, err := change(values[c.Setting])
		if err != nil {
			return nil, err
		}
		return []Entry{{Key: c.Setting, Value: value, Audit: &c}}, nil
	})
}

// Note is [Settings.Change] without an audit record, for what the hub writes down by itself.
func (s *Settings) Note(ctx context.Context, key string, change func(old []byte) ([]byte, error)) error {
	return s.Transact(ctx, func(values map[string][]byte) ([]Entry, error) {
		value, err := change(values[key])
		if err != nil {
			return nil, err
		}
		return []Entry{{Key: key, Value: value}}, nil
	})
}
