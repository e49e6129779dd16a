#!/usr/bin/env bash
# Starts and stops object stores and catalogs on free loopback ports, installing
# them first if necessary.  README.md lists the servers and their variables.
#
#   servers.sh start DIR SERVER ...   then source DIR/env
#   servers.sh stop DIR               also required after a failed start
#   servers.sh install SERVER ...
#
# DIR holds the data, logs and process IDs.
set -euo pipefail
HERE=$(cd "$(dirname "$0")" && pwd)
. "$HERE/../support/java.sh"
. "$HERE/install.sh"

JAVA_FLAGS=(-Xmx1g -XX:+UseSerialGC -XX:TieredStopAtLevel=1 -XX:-UsePerfData)

die()
{
	echo "$*" >&2
	exit 1
}

# Prints an unused port.  It is below the ephemeral range, so that no outgoing
# connection can take it before the server has started.
free_port()
{
	local port

	while port=$((20000 + SRANDOM % 10000)); do
		grep -qs "$(printf ':%04X ' $port)" /proc/net/tcp{,6} || break
	done
	echo $port
}

# publish NAME=VALUE ...: sets variables, both here and in DIR/env.
publish()
{
	export "${@?}"
	printf 'export %q\n' "$@" >>env
}

# Prints the start time of a live process, which exposes a reused process ID.
start_time()
{
	sed 's/.*) //' "/proc/$1/stat" 2>/dev/null | awk '$1 != "Z" { print $20 }'
}

# is_running PID-FILE
is_running()
{
	local pid started

	read -r pid started <"$1"
	[ -n "$started" ] && [ "$(start_time "$pid")" = "$started" ]
}

# launch NAME COMMAND ...: runs a server in a process group of its own.
launch()
{
	setsid "${@:2}" </dev/null >"$1.log" 2>&1 &
	echo "$! $(start_time $!)" >"$1.pid"
}

# await NAME COMMAND ...: repeats COMMAND until it succeeds.
await()
{
	local deadline=$((SECONDS + 300))

	until "${@:2}" >"$1.probe" 2>&1; do
		if ! is_running "$1.pid" || [ $SECONDS -gt $deadline ]; then
			tail -n 30 "$1.log" "$1.probe" >&2
			die "could not start $1"
		fi
		sleep 0.25
	done
}

http()
{
	curl --silent --show-error --noproxy '*' --max-time 30 "$@"
}

publish_s3()
{
	publish S3_SERVER="$1" S3_ENDPOINT="http://127.0.0.1:$2" S3_REGION=us-east-1 \
		S3_BUCKET=lake S3_ACCESS_KEY_ID=lakefdw S3_SECRET_ACCESS_KEY=s3-test-secret \
		S3_ROLE_ARN=arn:aws:iam:::role/lake
}

create_bucket()
{
	http --fail-with-body --request PUT --aws-sigv4 "aws:amz:$S3_REGION:s3" \
		--user "$S3_ACCESS_KEY_ID:$S3_SECRET_ACCESS_KEY" \
		--header x-amz-content-sha256:UNSIGNED-PAYLOAD "$S3_ENDPOINT/$S3_BUCKET"
}

# Each server has two functions.  install_NAME sets "prefix", and start_NAME
# returns when the server is ready on "port".

install_radosgw()
{
	provide "ceph-$(. /etc/os-release && echo "$VERSION_CODENAME")" \
		from_debian radosgw ceph-mon ceph-osd ceph-base ceph-common
}

start_ceph_cluster()
{
	local lib=$1 monitor uuid

	monitor="[v2:127.0.0.1:$(free_port)]"
	read -r uuid </proc/sys/kernel/random/uuid
	mkdir -p ceph/osd
	cat "$HERE/ceph.conf" - >"$CEPH_CONF" <<-EOF
		fsid = $uuid
		mon_host = $monitor
		rgw_frontends = beast tcp_nodelay=1 endpoint=127.0.0.1:$port
		run_dir = $PWD/ceph
		crash_dir = $PWD/ceph
		rgw_data = $PWD/ceph
		mon_data = $PWD/ceph/mon
		osd_data = $PWD/ceph/osd
		plugin_dir = $lib/ceph
		erasure_code_dir = $lib/ceph/erasure-code
		osd_class_dir = $lib/rados-classes
	EOF
	monmaptool --create --fsid "$uuid" --addv main "$monitor" ceph/monmap >/dev/null
	ceph-mon --id main --mkfs --monmap "$PWD/ceph/monmap"
	launch ceph-mon ceph-mon --id main -d
	await ceph-mon ceph --connect-timeout 20 osd new "$uuid"
	await ceph-mon ceph-osd --id 0 --mkfs --osd-uuid "$uuid"
	launch ceph-osd ceph-osd --id 0 -d
}

start_radosgw()
{
	local lib policy='{"Version": "2012-10-17", "Statement": [{"Effect": "Allow", '

	lib=$(dirname "$prefix"/usr/lib/*/rados-classes)
	export PATH=$prefix/usr/bin:$PATH CEPH_CONF=$PWD/ceph.conf \
		LD_LIBRARY_PATH=$lib:$lib/ceph:$prefix/usr/lib:$prefix/lib/${lib##*/} \
		PYTHONPATH=$prefix/usr/lib/python3/dist-packages
	start_ceph_cluster "$lib"
	publish_s3 radosgw "$port"
	publish RADOSGW_ENDPOINT="$S3_ENDPOINT"
	# Debian's Ceph rejects the trailing checksums that current AWS SDKs send by default.
	publish AWS_REQUEST_CHECKSUM_CALCULATION=when_required
	launch radosgw radosgw -d
	await radosgw http "$S3_ENDPOINT"
	await radosgw radosgw-admin user create --uid lake --display-name lake \
		--access-key "$S3_ACCESS_KEY_ID" --secret "$S3_SECRET_ACCESS_KEY"
	await radosgw radosgw-admin role create --role-name lake --assume-role-policy-doc \
		"$policy"'"Action": "sts:AssumeRole", "Principal": {"AWS": "arn:aws:iam:::user/lake"}}]}'
	await radosgw radosgw-admin role-policy put --role-name lake --policy-name s3 \
		--policy-doc "$policy"'"Action": "s3:*", "Resource": "arn:aws:s3:::*"}]}'
	await radosgw create_bucket
}

install_minio()
{
	provide minio from_conda minio-server=2025.01.20
}

start_minio()
{
	publish_s3 minio "$port"
	export MINIO_ROOT_USER=$S3_ACCESS_KEY_ID MINIO_ROOT_PASSWORD=$S3_SECRET_ACCESS_KEY \
		MINIO_SITE_REGION=$S3_REGION MINIO_BROWSER=off MINIO_UPDATE=off \
		MINIO_SCANNER_SPEED=slowest
	MINIO_KMS_SECRET_KEY=lake:$(head -c 32 /dev/urandom | base64) \
		launch minio "$prefix/env/bin/minio" server --address "127.0.0.1:$port" \
		--certs-dir minio-certs minio
	await minio create_bucket
}

install_rest()
{
	find_java
	provide rest from_pom RestFixture.pom "$(cksum <"$HERE/RestFixture.pom")"
}

# Creates and drops a table.  The first one makes the server load the AWS SDK, which on a busy
# machine takes longer than a client waits.  An earlier attempt may have created either object.
warm_up_rest()
{
	local namespaces=$REST_URI/v1/namespaces

	http --json '{"namespace": ["warm_up"]}' "$namespaces" &&
		http --json '{"name": "t", "schema": {"type": "struct", "fields": []}}' \
			"$namespaces/warm_up/tables" &&
		http --fail --request DELETE "$namespaces/warm_up/tables/t?purgeRequested=true" &&
		http --fail --request DELETE "$namespaces/warm_up"
}

start_rest()
{
	publish REST_URI="http://127.0.0.1:$port" \
		REST_LOCATION="s3://${S3_BUCKET:?start an S3 server first}/rest"
	launch rest "$java" "${JAVA_FLAGS[@]}" -Djava.io.tmpdir="$PWD" -cp "$prefix/*" \
		"$HERE/RestFixture.java" "$port" type=jdbc clients=1 \
		'uri=jdbc:sqlite:rest.sqlite?synchronous=off' \
		jdbc.schema-version=V1 jdbc.strict-mode=true warehouse="$REST_LOCATION" \
		io-impl=org.apache.iceberg.aws.s3.S3FileIO client.region="$S3_REGION" \
		s3.endpoint="$S3_ENDPOINT" s3.path-style-access=true \
		s3.access-key-id="$S3_ACCESS_KEY_ID" s3.secret-access-key="$S3_SECRET_ACCESS_KEY"
	await rest http --fail "$REST_URI/v1/config"
	await rest warm_up_rest
}

install_rest_postgres()
{
	install_rest
}

# For benchmarks, so the JVM keeps its optimizing compiler.
start_rest_postgres()
{
	publish REST_URI="http://127.0.0.1:$port"
	launch rest "$java" -Xmx1g -Djava.io.tmpdir="$PWD" -Dorg.slf4j.simpleLogger.defaultLogLevel=warn \
		-cp "$prefix/*:$POSTGRESQL_JAR" "$HERE/RestFixture.java" "$port" type=jdbc \
		uri="jdbc:postgresql://127.0.0.1:$PGPORT/reference" jdbc.user="$PGUSER" \
		jdbc.schema-version=V1 warehouse="$PWD/warehouse" \
		'io-impl=org.apache.iceberg.TestTables$LocalFileIO'
	await rest http --fail "$REST_URI/v1/config"
}

install_oauth2()
{
	provide oauth2 from_npm oauth2-mock-server@8.2.3
}

start_oauth2()
{
	publish OAUTH2_URI="http://127.0.0.1:$port/token" OAUTH2_CREDENTIAL=lake:oauth2-test-secret
	launch oauth2 "$prefix/node_modules/.bin/oauth2-mock-server" -a 127.0.0.1 -p "$port"
	await oauth2 http "$OAUTH2_URI"
}

install_nessie()
{
	find_java
	# Maven Central has no runnable jar of later versions.
	provide nessie from_maven org.projectnessie.nessie:nessie-quarkus:0.99.0:jar:runner
}

start_nessie()
{
	local s3=nessie.catalog.service.s3.default-options

	: "${S3_BUCKET:?start minio first}" "${OAUTH2_URI:?start oauth2 first}"
	publish NESSIE_URI="http://127.0.0.1:$port/iceberg" NESSIE_WAREHOUSE=lake \
		NESSIE_LOCATION="s3://$S3_BUCKET/nessie"
	mkdir -p config
	cat >config/application.properties <<-EOF
		quarkus.http.host=127.0.0.1
		quarkus.http.port=$port
		quarkus.management.host=127.0.0.1
		quarkus.management.port=$(free_port)
		quarkus.otel.sdk.disabled=true
		nessie.server.authentication.enabled=true
		quarkus.oidc.auth-server-url=${OAUTH2_URI%/token}
		quarkus.oidc.client-id=lake
		# The issuer's introspection endpoint accepts any token.
		quarkus.oidc.token.allow-opaque-token-introspection=false
		nessie.catalog.default-warehouse=$NESSIE_WAREHOUSE
		nessie.catalog.warehouses.$NESSIE_WAREHOUSE.location=$NESSIE_LOCATION
		$s3.endpoint=$S3_ENDPOINT
		$s3.sts-endpoint=$S3_ENDPOINT
		$s3.region=$S3_REGION
		$s3.path-style-access=true
		$s3.client-iam.enabled=true
		$s3.client-iam.assume-role=$S3_ROLE_ARN
		$s3.access-key=urn:nessie-secret:quarkus:storage
		storage.name=$S3_ACCESS_KEY_ID
		storage.secret=$S3_SECRET_ACCESS_KEY
	EOF
	# Nessie's STS client takes its credentials from the environment.
	export AWS_ACCESS_KEY_ID=$S3_ACCESS_KEY_ID AWS_SECRET_ACCESS_KEY=$S3_SECRET_ACCESS_KEY \
		AWS_REGION=$S3_REGION
	launch nessie "$java" "${JAVA_FLAGS[@]}" -Djava.io.tmpdir="$PWD" -jar "$prefix"/*.jar
	await nessie http "$NESSIE_URI/v1/config"
}

install_unity()
{
	find_java
	provide unity from_pom UnityFixture.pom "$(cksum <"$HERE/UnityFixture.pom")"
}

# unity_post PATH JSON: as the administrator
unity_post()
{
	http --fail-with-body --header "Authorization: Bearer $UNITY_TOKEN" \
		--header 'Content-Type: application/json' --data "$2" "$UNITY_URI/api/$1" >unity.probe ||
		die "could not set up unity: $(cat unity.probe)"
}

# Tables can be below UNITY_DIRECTORY, if the caller has set it, and in an S3 server's bucket.
start_unity()
{
	local user=user@example.com role=arn:aws:iam::000000000000:role/lake

	publish UNITY_URI="http://127.0.0.1:$port"
	mkdir -p etc/conf
	cat >etc/conf/server.properties <<-EOF
		server.authorization=enable
		server.allowed-issuers=https://example.com
		server.audiences=lake
		server.external-local-roots=file://${UNITY_DIRECTORY:-$PWD}
		server.credential-encryption-key=$(head -c 32 /dev/urandom | base64)
	EOF
	cat >etc/conf/hibernate.properties <<-EOF
		hibernate.connection.driver_class=org.h2.Driver
		hibernate.connection.url=jdbc:h2:mem:unity;DB_CLOSE_DELAY=-1
		hibernate.hbm2ddl.auto=update
	EOF
	# PostgreSQL may run as another user, and must write in the directories of local tables.
	umask 0
	AWS_REGION=us-east-1 launch unity "$java" "${JAVA_FLAGS[@]}" -Djava.io.tmpdir="$PWD" \
		-cp "$prefix/*" "$HERE/UnityFixture.java" "$port" admin $user
	await unity http "$UNITY_URI"
	publish UNITY_TOKEN="$(cat admin.token)" UNITY_USER=$user UNITY_USER_TOKEN="$(cat $user.token)"
	unity_post 1.0/unity-control/scim2/Users \
		'{"displayName": "user", "emails": [{"value": "'$user'", "primary": true}]}'
	if [ -n "${UNITY_DIRECTORY:-}" ]; then
		# Even a local location must name a credential.
		unity_post 2.1/unity-catalog/credentials '{"name": "unused", "purpose": "STORAGE",
			"aws_iam_role": {"role_arn": "'$role'"}}'
		unity_post 2.1/unity-catalog/external-locations '{"name": "local",
			"credential_name": "unused", "url": "file://'"$UNITY_DIRECTORY"'"}'
	fi
	[ -n "${S3_BUCKET:-}" ] || return 0
	publish UNITY_LOCATION="s3://$S3_BUCKET/unity"
	unity_post 2.1/unity-catalog/credentials '{"name": "s3", "purpose": "STORAGE",
		"s3_compatible_access_key": {"access_key_id": "'"$S3_ACCESS_KEY_ID"'",
		"secret_access_key": "'"$S3_SECRET_ACCESS_KEY"'", "sts_endpoint": "'"$S3_ENDPOINT"'",
		"role_arn": "'$role'"}}'
	unity_post 2.1/unity-catalog/external-locations '{"name": "s3", "credential_name": "s3",
		"url": "'"$UNITY_LOCATION"'", "endpoint": "'"$S3_ENDPOINT"'", "path_style_access": true}'
}

install_moto()
{
	prefix=$SERVER_CACHE/moto
	python_environment "$prefix" 'moto[dynamodb,glue,s3]==5.2.7' flask==3.1.3 flask-cors==6.1.0
}

start_moto()
{
	publish MOTO_ENDPOINT="http://127.0.0.1:$port"
	launch moto "$prefix/bin/moto_server" --host 127.0.0.1 --port "$port"
	await moto http "$MOTO_ENDPOINT/moto-api/"
}

install_azurite()
{
	provide azurite from_npm azurite@3.35.0
}

start_azurite()
{
	local expiry=2099-01-01 version=2019-12-12 key=azure-test-secret signature

	# An account SAS with all permissions on blobs
	signature=$(printf '%s\n' lakefdw rwdlac b sco '' $expiry '' '' $version |
		openssl dgst -sha256 -hmac $key -binary | base64 | sed 's/+/%2B/g; s,/,%2F,g; s/=/%3D/g')
	publish AZURITE_ENDPOINT="http://127.0.0.1:$port/lakefdw" AZURITE_ACCOUNT=lakefdw \
		AZURITE_CONTAINER=lake AZURITE_KEY="$(printf $key | base64)" \
		AZURITE_SAS="sv=$version&ss=b&srt=sco&sp=rwdlac&se=$expiry&sig=$signature"
	AZURITE_ACCOUNTS=$AZURITE_ACCOUNT:$AZURITE_KEY \
		launch azurite "$prefix/node_modules/.bin/azurite-blob" --blobHost 127.0.0.1 \
		--blobPort "$port" --disableTelemetry --inMemoryPersistence --skipApiVersionCheck
	await azurite http --fail-with-body --request PUT \
		"$AZURITE_ENDPOINT/$AZURITE_CONTAINER?restype=container&$AZURITE_SAS"
}

install_gcs()
{
	provide gcs from_go github.com/fsouza/fake-gcs-server@v1.56.1
}

start_gcs()
{
	publish GCS_ENDPOINT="http://127.0.0.1:$port" GCS_BUCKET=lake
	mkdir -p "gcs/$GCS_BUCKET"
	launch gcs "$prefix/fake-gcs-server" -backend memory -data "$PWD/gcs" -scheme http \
		-host 127.0.0.1 -port "$port" -public-host "127.0.0.1:$port" -external-url "$GCS_ENDPOINT"
	await gcs http --fail "$GCS_ENDPOINT/storage/v1/b/$GCS_BUCKET"
}

unpack_trino()
{
	from_maven "io.trino:trino-server-core:$1:tar.gz" "io.trino:trino-iceberg:$1:zip"
	tar -xzf ./*.tar.gz --strip-components 1
	rm -rf plugin
	"$SUPPORT_DIR/python" -m zipfile --extract ./*.zip plugin
	rm ./*.tar.gz ./*.zip
}

install_trino()
{
	find_java
	# Maven Central has no server archive of later versions.
	provide trino unpack_trino 476
}

# The caller defines Trino's catalogs in DIR/etc/catalog.
start_trino()
{
	publish TRINO_URI="http://127.0.0.1:$port"
	cat >trino.properties <<-EOF
		node.environment=test
		node.bind-ip=127.0.0.1
		node.internal-address=127.0.0.1
		http-server.http.port=$port
		discovery.uri=$TRINO_URI
		plugin.dir=$prefix/plugin
	EOF
	ulimit -n hard
	launch trino "$java" "${JAVA_FLAGS[@]}" -Xmx2g -Djava.io.tmpdir="$PWD" \
		-Dconfig=trino.properties -Djdk.attach.allowAttachSelf=true \
		--add-modules=jdk.incubator.vector -cp "$prefix/lib/*" io.trino.server.TrinoServer
	await trino grep 'SERVER STARTED' trino.log
}

# The subshell keeps one server's environment from the next.
start()
(
	"install_$1"
	unset "${!AWS_@}"
	export AWS_EC2_METADATA_DISABLED=true
	[ ! -f env ] || . ./env
	port=$(free_port)
	"start_$1"
)

# The data is disposable, so there is no need for a clean shutdown.
stop()
{
	local file pid

	for file in "$1"/*.pid; do
		[ -f "$file" ] || continue
		read -r pid _ <"$file"
		while is_running "$file"; do
			kill -KILL -- "-$pid" "$pid" 2>/dev/null || true
			sleep 0.05
		done
		rm "$file"
	done
}

case ${1:-}:${2:+given} in
	start:given)
		require curl curl
		mkdir -p "$2"
		cd "$2"
		for server in "${@:3}"; do start "$server"; done
		;;
	install:given) for server in "${@:2}"; do "install_$server"; done ;;
	stop:given) stop "$2" ;;
	*) die "usage: $0 start DIR SERVER ... | stop DIR | install SERVER ..." ;;
esac
