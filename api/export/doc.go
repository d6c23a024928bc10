// Package export is the part of the admin API that downloads a topic as a file.
//
// The response is the plain file, unless the client accepts [FramesType]. The file is then split
// into frames, between which the node reports its progress and a late error. [ReadFrames] decodes
// that form.
package export
