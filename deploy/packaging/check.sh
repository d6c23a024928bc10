#!/usr/bin/env bash
# Installs the archive and the .deb for this machine below an empty directory, and runs
# the demonstration from there as a user with an empty home. Also tries go install. Wants
# the results of make package, and leaves nothing behind.
set -euo pipefail
cd "$(dirname "$0")/../.."

source=$PWD packages=$PWD/bin/packages
. test/lib.sh
dir=$(mktemp -d)
node=
finish() {
	if [ -n "$node" ]; then
		kill "$node" 2>/dev/null || true
		wait "$node" || true
	fi
	wait # for go_install, which writes into the directory
	rm -rf "$dir"
}
trap finish EXIT

fail() {
	echo "$1" >&2
	exit 1
}

# demo WAY BINARY: the first row within half a minute; SIGTERM ends it well and leaves
# no file.
demo() {
	local home=$dir/home
	mkdir "$home"
	cd "$home"
	env -i HOME="$home" TMPDIR="$home" "$2" serve --demo >"$dir/rows" 2>&1 &
	node=$!
	for _ in $(seq 60); do
		grep -q '^{' "$dir/rows" && break
		kill -0 "$node" 2>/dev/null || break
		sleep 0.5
	done
	local status=0
	kill "$node" 2>/dev/null || true
	wait "$node" || status=$?
	node=
	grep -m 1 '^{' "$dir/rows" || fail "$1: no row within half a minute: $(cat "$dir/rows")"
	[ "$status" = 0 ] || fail "$1: SIGTERM ended the demonstration with exit code $status: $(cat "$dir/rows")"
	rmdir "$home" || fail "$1: the demonstration left $(find "$home" -mindepth 1)"
	cd "$source"
	echo "$1: the demonstration runs"
}

# says WAY BINARY VERSION: that is how the binary calls itself.
says() {
	local text
	text=$("$2" version)
	[[ $text == *"$3"* ]] || fail "$1: $text; want $3"
}

archive() {
	local archives=("$packages"/gemello_*_"$(go env GOOS)_$(go env GOARCH)".tar.gz)
	[ -f "${archives[0]}" ] || fail "no archive for this machine in bin/packages: run make package"
	(cd "$packages" && sha256sum --check --quiet SHA256SUMS)
	mkdir "$dir/archive"
	tar xzf "${archives[0]}" -C "$dir/archive" --strip-components 1
	local version=${archives[0]#"$packages/gemello_"}
	version=${version%%_*}
	if [ "$version" != 0.0.0 ]; then # which is a build without git
		says archive "$dir/archive/gemello" "v$version"
	fi
	demo archive "$dir/archive/gemello"
}

# What the package depends on is not below its root; its scripts run with the programs
# of this machine, and are told where by DPKG_ROOT.
in_root() {
	PATH=$PATH:/usr/sbin:/sbin dpkg --root="$dir/root" --log=/dev/null --force-not-root --force-depends \
		--force-script-chrootless "$@"
}

deb() {
	for program in dpkg systemd-sysusers; do
		command -v "$program" >/dev/null || { left_out "The check of the .deb" "$program is not installed"; return; }
	done
	local debs=("$packages"/*_"$(dpkg --print-architecture)".deb) root=$dir/root
	[ -f "${debs[0]}" ] || fail "no .deb in bin/packages: run make package"
	mkdir -p "$root"/{etc,var/lib/dpkg/{info,updates}}
	touch "$root/var/lib/dpkg/status"
	in_root --install "${debs[0]}"
	grep -q '^gemello:' "$root/etc/passwd" || fail "the package made no user gemello"
	if command -v systemd-analyze >/dev/null; then
		for unit in gemello.service gemello-edge.service; do
			sed "s#=/usr/bin/#=$root/usr/bin/#" "$root/usr/lib/systemd/system/$unit" >"$dir/$unit"
			systemd-analyze verify --recursive-errors=no "$dir/$unit"
		done
	fi
	"$root/usr/bin/gemello" edge run --config "$root/etc/gemello/edge.yaml" --print-config >/dev/null
	demo .deb "$root/usr/bin/gemello"

	mkdir "$root/var/lib/gemello"
	touch "$root/var/lib/gemello/hub.key"
	echo "# mine" >>"$root/etc/gemello/gemello.yaml"
	in_root --remove gemello
	[ ! -e "$root/usr/bin/gemello" ] || fail "removing the package left the binary"
	grep -q "# mine" "$root/etc/gemello/gemello.yaml" || fail "removing the package took the settings"
	in_root --purge gemello
	[ -e "$root/var/lib/gemello/hub.key" ] || fail "purging the package took the data"
}

# Whether Go can take the command from the module: no replace directive is in the way, and
# all files that are embedded come along. To build it again, as this module, would take a
# minute. In place of the repository on GitHub there is one with the last commit; the
# other modules are those that go.sum has vouched for.
go_install() {
	export GIT_CONFIG_GLOBAL=$dir/gitconfig
	git config --global safe.directory '*' # a checkout may belong to another user
	git rev-parse HEAD >"$dir/commit" || { left_out "The check of go install" "this is not a git repository"; return; }
	git init --quiet --bare --initial-branch main "$dir/remote"
	git -C "$dir/remote" fetch --quiet --no-tags --depth 1 "file://$source" HEAD:refs/heads/main
	git config --global "url.file://$dir/remote.insteadOf" https://github.com/gemello/gemello
	cd "$dir"
	GOPROXY="file://$(go env GOMODCACHE)/cache/download,$(go env GOPROXY)"
	export GOPROXY GOSUMDB=off GOPRIVATE=github.com/gemello GOMODCACHE=$dir/modules GOFLAGS=-modcacherw
	go install -n github.com/gemello/gemello/cmd/gemello@latest >log 2>&1 || fail "go install: $(grep -v '^go: downloading' log)"
	grep -q "gemello@v.*-$(cut -c -12 commit)" log || fail "go install: took another version than that of commit $(cat commit)"
	echo "go install: the module is complete"
}

# Each demonstration waits for a window to close, so go_install runs beside them.
go_install &
installing=$!
archive
deb
wait "$installing"
