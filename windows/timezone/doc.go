// Package timezone converts between UTC and the local time of a named time zone.
//
// The zone rules are embedded in the binary, and the operating system's rules are never used.
// [time.LoadLocation] would prefer the system's files, so two nodes could compute different rows
// from the same input, and a zone name in a device's message could make a node read a file.
//
// zoneinfo.zip is the IANA time zone database (public domain). It has a folder for each version that
// gemello has had, and its comment names the present one. The folder of an earlier version has only
// the zones whose offsets since 1970 were different, so that an upgrade can find the windows whose
// edges have moved.
//
// To take a new version, get a directory with its compiled zones and its file tzdata.zi, such as the
// folder zoneinfo of Python's package tzdata. Then run this at the top of the source:
//
//	go run ./deploy/packaging -update-zones DIRECTORY
package timezone
