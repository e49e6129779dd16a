# Source this file, after cluster.sh, to test with PostGIS and pgvector.

# conda-forge builds each release of pgvector for one or two versions of the server.
# halfvec needs pgvector 0.7.
declare -A PGVECTOR_BUILDS=(
	[15]=0.5.1=he295718_0 [16]=0.7.4=h2f8f9d6_0 [17]=0.8.1=h64af21c_0 [18]=0.8.1=ha802094_1
)
SERVER_MAJOR=$("$PG_CONFIG" --version | sed 's/^PostgreSQL \([0-9]*\).*/\1/')

# Succeeds if the server comes from a Debian package, so that Debian's extensions fit it.
is_debian_server()
{
	dpkg-query --search "$("$PG_CONFIG" --bindir)/postgres" &>/dev/null
}

# Installs Debian's PostGIS.  Call this before installation_create.
postgis_install()
{
	"$SUPPORT_DIR/deps.sh" "postgresql-$SERVER_MAJOR-postgis-3"{,-scripts}
}

# Adds conda-forge's pgvector to the server that installation_create has prepared.
pgvector_install()
{
	local cache=$CACHE_HOME/lakefdw-pgvector-$SERVER_MAJOR

	install_once "$cache" from_conda --no-deps "pgvector=${PGVECTOR_BUILDS[$SERVER_MAJOR]}" &&
		install -m 755 "$cache/env/lib/vector.so" "$LAKE_INSTALLATION$("$PG_CONFIG" --pkglibdir)" &&
		install -m 644 "$cache"/env/share/extension/vector* \
			"$LAKE_INSTALLATION$("$PG_CONFIG" --sharedir)/extension"
}
