// Package nodelist records which nodes the current user is running on this machine, so
// that commands can find a node without --data.
//
// The list is a private directory, ~/.gemello-nodes, with one small file per node. A
// node holds a lock on its file while it runs, and the operating system releases the
// lock however the process ends. An unlocked file is therefore stale, and List deletes
// it. Process IDs are only shown to people, so a reused ID does no harm. The last node
// to stop removes the directory.
//
// A file holds the path of a data directory and no secret. The list is a convenience:
// a node that cannot write to it runs normally, and --data always works.
package nodelist
