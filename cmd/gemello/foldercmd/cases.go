package foldercmd

import (
	"context"
	"io"

	"github.com/gemello/gemello/cmd/folder"
)

// runCases runs the test cases of a folder, and returns how many have passed. It prints the differences to w, and
// adds an error to the folder for each case that fails.
func runCases(ctx context.Context, f *folder.Folder, w io.Writer) (passed int) { return 0 }
