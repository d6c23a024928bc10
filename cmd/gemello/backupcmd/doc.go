// Package backupcmd has the commands backup and restore. A backup comes from a running node, while a
// restore needs no node: it fills a [RestoreTarget].
package backupcmd
