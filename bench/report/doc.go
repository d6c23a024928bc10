// Command report runs the headline benchmarks, and writes their figures into the manual. Start it with
// make report, at the top of the source.
//
// The output of each benchmark goes to bench/results/NAME.txt, below a header that names the machine and
// the build. The tables are then computed from those files alone. A page asks for a table with two
// comments, and the command replaces whatever is between them:
//
//	<!-- report: NAME -->
//	<!-- end of report -->
//
// A test fails if a page differs from the files, or if the files are from different builds or machines. Only
// meters and years can be renewed without the rest, and their tables then name their build:
//
//	go run ./bench/report meters years
//
// With -profile, the command instead runs short workloads, and merges their CPU profiles into the
// profile that guides the compiler in release builds. Start that with make profile.
package main
