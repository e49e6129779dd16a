# Sourced by servers.sh: installs the test servers in SERVER_CACHE.

SERVER_CACHE=${SERVER_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/lakefdw-test-servers}

# provide NAME INSTALLER ARG ...
#
# Sets "prefix" to the directory in which NAME is installed; see install_once.
provide()
{
	prefix=$SERVER_CACHE/$1
	install_once "$prefix" "${@:2}"
}

# require PROGRAM PACKAGE ...: installs Debian packages if PROGRAM is missing.
require()
{
	command -v "$1" >/dev/null || "$HERE/../support/deps.sh" "${@:2}"
}

from_npm()
{
	require npm npm
	retry npm install --prefix . --loglevel=error --ignore-scripts --no-audit --no-fund "$@"
}

# Debian's Go is too old, so conda-forge's is used if there is none.
from_go()
{
	command -v go >/dev/null || from_conda go-nocgo
	retry env PATH="$PATH:$PWD/env/bin" GOBIN="$PWD" CGO_ENABLED=0 \
		go install -gcflags='all=-N -l -dwarf=false' -ldflags='-s -w' "$@"
}

# from_maven GROUP:ARTIFACT:VERSION:TYPE[:CLASSIFIER] ...: without dependencies
from_maven()
{
	local artifact

	for artifact in "$@"; do
		maven_dependency copy -Dartifact="$artifact" -DoutputDirectory="$PWD"
	done
}

# from_pom FILE CHECKSUM: the dependencies of a project in this directory.  The
# checksum makes provide() notice changes to the file.
from_pom()
{
	cp "$HERE/$1" pom.xml
	maven_dependency copy-dependencies -Dmdep.prependGroupId -DoutputDirectory="$PWD"
}

# Sets "java" to the launcher for the servers.
find_java()
{
	java=$(find_jdk "$JAVA_VERSION")/bin/java
}
