// Package examples embeds the folder of the demo, so that gemello serve --demo needs no files.
package examples

import "embed"

// Files has the directory demo.
//
//go:embed demo
var Files embed.FS
