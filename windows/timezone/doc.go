// Package timezone converts between UTC and the local time of a named time zone.
//
// The zone rules are embedded in the binary, and the operating system's rules are never used.
// [time.LoadLocation] would prefer the system's files, so two nodes could compute different rows
// from the same input, and a zone name in a device's message could make a node read a file.
//
// zoneinfo.zip is the IANA time zone database (public domain) as Go distributes it. Run
// "go generate ./windows/timezone" to copy the current file from the Go installation.
package timezone

//go:generate cp $GOROOT/lib/time/zoneinfo.zip zoneinfo.zip
