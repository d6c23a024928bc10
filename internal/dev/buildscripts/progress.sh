#!/bin/sh
# Runs go build, and says how far a long build is: progress.sh GO PACKAGE OUTPUT [FLAG...]
set -eu
go=$1 package=$2 output=$3
shift 3

stale=$("$go" list -e -deps -f '{{if .Stale}}.{{end}}' "$@" "$package")
total=$(($(echo "$stale" | wc -l)))
if [ "$total" -lt 80 ]; then
	exec "$go" build -o "$output" "$@" "$package"
fi

echo "Compiling up to $total packages, which can take several minutes. Later builds reuse them."
count=0 failed='go build has failed'
# A pipeline has the exit status of its last command, so a failure is passed on as a line.
{ "$go" build -v -o "$output" "$@" "$package" 2>&1 || echo "$failed"; } | while IFS= read -r line; do
	case $line in
	"$failed") exit 1 ;;
	'' | *[!A-Za-z0-9./_~-]*) printf '%s\n' "$line" >&2 ;; # a message, not the name of a package
	*)
		count=$((count + 1))
		[ $((count % 40)) != 0 ] || echo "Compiling package $count of $total ($((100 * count / total))%)"
		;;
	esac
done
