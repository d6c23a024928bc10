// Package refdocs keeps the generated parts of docs/reference in step with the code.
//
// A reference page is ordinary Markdown with generated blocks in it:
//
//	<!-- make docs: log. listeners. -->
//	(everything here is replaced)
//	<!-- end of make docs -->
//
// The marker lists name prefixes. Each [Entry] (a configuration key, a metric, a command or a route) goes
// into the block with the longest matching prefix, so the page decides the grouping and holds the
// introductions. A test calls [Check], which fails if the page is stale; "make docs" runs the same
// tests with -update, which rewrites the pages.
package refdocs
