# Source this file to choose a JDK, and to download artifacts with Maven.

. "$(dirname "${BASH_SOURCE[0]}")/shell.sh"

# The version of Java for all programs that can run on it
JAVA_VERSION=25
# The user's JAVA_HOME, which engines.sh replaces
export USER_JAVA_HOME=${USER_JAVA_HOME:-${JAVA_HOME:-}}

# find_jdk MAJOR: prints the home of a JDK of that version.  Takes it from conda-forge if the
# system has none.
find_jdk()
{
	local home

	for home in "$USER_JAVA_HOME" /usr/lib/jvm/*; do
		if [ -x "$home/bin/javac" ] && grep -qs "^JAVA_VERSION=\"$1[.\"]" "$home/release"; then
			echo "$home"
			return
		fi
	done
	install_once "$CACHE_HOME/lakefdw-jdk$1" from_conda "openjdk=$1" &&
		echo "$CACHE_HOME/lakefdw-jdk$1/env/lib/jvm"
}

# maven_dependency GOAL ARG ...: runs a goal of Maven's dependency plugin.
#
# Even a quiet Maven prints escape sequences, which would hide the totals on a log's next line.
maven_dependency()
{
	local output

	command -v mvn >/dev/null || "$SUPPORT_DIR/deps.sh" maven >&2 || return
	output=$(retry mvn -q -B "org.apache.maven.plugins:maven-dependency-plugin:3.11.0:$1" \
		"${@:2}" 2>&1) && return
	echo "$output" >&2
	return 1
}
