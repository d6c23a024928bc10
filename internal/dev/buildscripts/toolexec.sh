#!/bin/sh
# Runs Go's compiler and linker for the tests and the linters: go test -toolexec=toolexec.sh.
#
# A package is compiled a second time together with its tests, and most of that code runs only once.
# Without inlining, the compiler needs two thirds of the time. The flag -gcflags cannot say this,
# because it would also apply to the ordinary packages, which make build has already compiled.
#
# Go's build cache does not know about the added flag. Measure speed with make bench or a plain
# go test -bench, whose other flags keep their compiled packages apart.
tool=$1
shift

# Most packages compile and link within this limit without a single garbage collection.
export GOGC=off GOMEMLIMIT=768MiB

# Succeeds if the compiler's arguments include tests, and none of the tests needs optimized code.
suits_quick_compile() {
	case ${TOOLEXEC_IMPORTPATH%% *} in
	*/actors/partition/pipelines | */windows) return 1 ;; # Their randomized tests run longer than the compiler.
	esac
	for argument; do
		shift
		case $argument in *_test.go) set -- "$@" "$argument" ;; esac
	done
	# Inlining decides which values are allocated on the heap.
	[ $# != 0 ] && ! grep -q AllocsPerRun "$@"
}

if [ "${tool##*/}" = compile ] && suits_quick_compile "$@"; then
	exec "$tool" -l "$@"
fi
exec "$tool" "$@"
