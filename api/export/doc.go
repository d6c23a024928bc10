// Package export is the part of the admin API that sends long files. It has the route that
// downloads a topic, and [Download] for the other routes that stream a file.
//
// The response is the plain file, unless the client accepts [FramesType]. The file is then split
// into frames, between which the node reports its progress, its warnings and a late error.
// [ReadFrames] decodes that form.
package export
