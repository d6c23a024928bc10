// Command packaging builds the files of a release: an archive and a CycloneDX list of Go
// modules for each system, .deb and .rpm packages for Linux, and checksums of all these files.
// Run it with make package.
//
// Builds are reproducible: the same commit and Go version produce the same bytes. The command
// needs no tools other than Go.
//
// With -update-zones it renews the time zone rules in the source instead, and with -check-zones it
// checks that they are the newest. See package windows/timezone.
package main
