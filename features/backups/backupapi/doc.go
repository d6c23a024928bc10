// Package backupapi has the bodies of the admin routes for exact backups.
package backupapi
