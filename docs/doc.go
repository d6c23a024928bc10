// Package docs embeds the manual in the binary, so that a node can serve the documentation of its
// own version without network access. Package console renders it.
package docs

import "embed"

// Files holds the Markdown pages and the images of this directory.
//
//go:embed *
var Files embed.FS
