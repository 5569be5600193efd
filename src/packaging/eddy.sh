#!/bin/sh
# The eddy command for a package installed from git. It builds the executable on first use. An
# install script cannot do that job, because Bun does not run install scripts for git dependencies,
# and under npm such scripts fail when the package is installed with --global.
package=$(realpath "$(dirname "$(realpath "$0")")/../..")
build() (
	set -e
	echo "eddy: building the executable (first run only)" >&2
	# Build in a copy, because Bun does not run macros inside node_modules.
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
	# Do not pass on make's exit code, which could be mistaken for a verdict.
	[ -x "$package/dist/eddy" ] || exit 3
fi
exec "$package/dist/eddy" "$@"
