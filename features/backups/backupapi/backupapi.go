package backupapi

import (
	"time"

	"github.com/gemello/gemello/hub/config"
	"github.com/gemello/gemello/persistence/backupstore"
)

// Request asks for a backup.
type Request struct {
	// Location is an absolute path on the node's machine, or s3://BUCKET/PREFIX. If it is empty, it is backup.location.
	Location string `json:"location,omitempty"`
	WithKey  bool   `json:"withKey,omitempty"`
	// S3 replaces all backup.s3 keys of the node. It may be nil.
	S3 *config.BackupS3 `json:"s3,omitempty"`
}

// Result describes a good backup.
type Result struct {
	backupstore.Summary
	Location   string  `json:"location,omitempty"`
	AddedBytes int64   `json:"addedBytes"` // that the location lacked
	Seconds    float64 `json:"seconds"`
	// Warning says what has gone wrong, although the backup can be restored.
	Warning string `json:"warning,omitempty"`

	// ReplacedFiles counts the files that were damaged or had vanished at the location, and were stored again.
	ReplacedFiles int `json:"replacedFiles,omitempty"`
	// DamagedFile is the most important of the files that were damaged or missing on the hub.
	DamagedFile string `json:"damagedFile,omitempty"`
	// DamagedBackups has the numbers of the earlier backups that remain damaged.
	DamagedBackups []int64 `json:"damagedBackups,omitempty"`
}

// Status describes the backups of a node.
type Status struct {
	// Off says why the node can make no exact backup.
	Off       string `json:"off,omitempty"`
	Rehearsal bool   `json:"rehearsal,omitempty"`

	// These members are absent without a schedule. Only admins see locations.
	Location string `json:"location,omitempty"`
	Every    string `json:"every,omitempty"`
	Keep     string `json:"keep,omitempty"`

	// Last is the last good backup at any location. It and its age are nil if there is none.
	Last       *Result  `json:"last,omitempty"`
	AgeSeconds *float64 `json:"ageSeconds,omitempty"`
	Running    bool     `json:"running,omitempty"`

	// Failure is the error of the last attempt at backup.location.
	Failure      string    `json:"failure,omitempty"`
	FailingSince time.Time `json:"failingSince,omitzero"`
	Overdue      bool      `json:"overdue,omitempty"`

	// Unprotected says that the node has more than a day of data, but neither a backup nor a schedule.
	Unprotected bool `json:"unprotected,omitempty"`
}
