package store

import (
	"errors"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
)

func TestASharedDirectoryStaysOpenForItsLastUser(t *testing.T) {
	fs, dir := shareDirs(vfs.Default), t.TempDir()
	first, err1 := fs.OpenDir(dir)
	second, err2 := fs.OpenDir(dir)
	if err := errors.Join(err1, err2); err != nil {
		t.Fatal(err)
	}
	if first.Fd() != second.Fd() {
		t.Error("the directory was opened twice")
	}
	if err := errors.Join(first.Close(), first.Close(), second.Sync(), second.Close()); err != nil {
		t.Fatal(err)
	}
	if _, err := second.Stat(); err == nil {
		t.Error("the directory is still open")
	}
}
