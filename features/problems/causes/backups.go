package causes

import (
	"github.com/gemello/gemello/features/problems/problemapi"
	"github.com/gemello/gemello/internal/warning"
)

// Backups is the status of a node's exact backups. Those that fail or are damaged are components of its health.
type Backups struct{ Unprotected bool }

// ofBackups returns the problem of a node without any backup. That is the owner's choice, so it is no matter of health.
func (f *Facts) ofBackups() []problemapi.Entry {
	if !f.Backups.Unprotected {
		return nil
	}

	return []problemapi.Entry{{Problem: warning.Problem{
		Code: "noBackup", Subject: "backup", Severity: warning.Minor,
		Message: "The hub has more than a day of data, and no backup.",
		Action:  "Set backup.location to a folder on another disk, or dismiss this problem.",
		Details: []string{"A lost disk would lose all data. To make one backup now, run 'gemello backup --to FOLDER'."},
	}}}
}
