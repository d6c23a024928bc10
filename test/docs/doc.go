// Command docs runs the commands that the README, the tutorial, the guides and the examples
// print, and compares their output with the output on the page. Start it with make test-docs.
//
// Each page runs in one bash, in a new directory that contains bin/gemello and examples/, with
// bin on the PATH. On Linux, each page also gets its own network and runs as an ordinary user,
// so the default ports are free and port 443 is not available. A page that is only a test finds its
// files below $REPOSITORY.
//
// # Writing a page
//
// Every fenced block marked "sh" runs, from top to bottom, and must succeed. A block marked
// "text" is the expected output (standard output and standard error) of the last sh block before
// it in the same section. The comparison ignores empty lines and the width of blanks, and any
// RFC 3339 time matches any other. "…" matches any text within a line, and a line that is only
// "…" matches any number of lines.
//
// A page of the manual fails if a foreground block prints a warning that the page does not show.
//
// An HTML comment, which readers don't see, changes the block on the next line:
//
//	<!-- test: skip REASON -->   the block does not run
//	<!-- test: background -->    the block runs until the page ends, as in another terminal;
//	                             the page continues when the expected output has appeared
//	<!-- test: exit 1 -->        the block must fail with this exit code
//	<!-- test: eventually -->    the block is repeated until it succeeds with the expected output,
//	                             where the page tells the reader to wait
//	<!-- test: install -->       the block needs the internet; it runs once, before all pages,
//	                             and the pages share what it installs
//	<!-- test: save FILE -->     the block, in any language, is written to FILE
//	<!-- test: from PATH -->     the block must be an excerpt of this file of the repository
//
// These comments stand alone:
//
//	<!-- test: hub FLAGS -->     runs gemello serve FLAGS until the page ends
//	<!-- test: stop -->          stops the hub that runs on ./data
//	<!-- test: warns TEXT -->    any block may print a warning that contains TEXT
//	<!-- test: quiet -->         the hub on ./data must have no problem now, and no background
//	                             block of the page may log a warning
package main
