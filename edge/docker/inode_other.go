//go:build !unix

package docker

func inode(string) uint64 { return 0 }
