// Package backups makes exact backups of a running node with the embedded log, on request and on a schedule.
//
//	feature.go      how the feature plugs into a node
//	exports.go      how other features take files from backups
//	moment.go       which files make up the hub at one moment
//	folders.go      how the files of a folder are listed
//	checks.go       which checksums those files have
//	take.go         one backup, from the location's checks to the list of files
//	schedule.go     when the next backup is due
//	status.go       the age of the last good backup, problems and metrics
//	unprotected.go  when a node without any backup has a problem
//	routes.go       the admin API
//
// Package persistence/backupstore has the format of a location, and package actors/backup prepares the restored log.
package backups
