#!/bin/sh
# The command of a package that npm or Bun installed from git. The first call builds the executable: Bun
# runs no scripts of such a package, and npm breaks what they do with --global.
package=$(realpath "$(dirname "$(realpath "$0")")/../..")
build() (
	set -e
	echo "eddy: building the executable (first run only)" >&2
	# Not in place, since Bun runs no macros within node_modules.
	work=$(mktemp -d)
	trap 'rm -rf "$work"' EXIT
	cp -R "$package/." "$work"
	make -s -C "$work" dist/eddy >&2
	mv "$work/dist/eddy" "$package/dist/eddy"
)
if ! [ -x "$package/dist/eddy" ]; then
	if ! mkdir -p "$package/dist" 2>/dev/null || ! [ -w "$package/dist" ]; then
		echo "eddy: the first run must build the executable, but $package is not writable." >&2
		echo "Run this once: sudo eddy --version" >&2
		exit 3
	fi
	build
	# The code of make would be that of a verdict.
	[ -x "$package/dist/eddy" ] || exit 3
fi
exec "$package/dist/eddy" "$@"
