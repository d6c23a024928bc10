// Package commitgate lets a backup stop the commits of files for a moment, so that its list of those files fits
// its checkpoint of the log.
package commitgate
