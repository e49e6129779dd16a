# Runs the test of concurrent transfers, cancellations and crashes on S3.
#
# Servers: minio
use strict;
use warnings;
use LakeWrite;

my $prefix = sprintf 'transfers-%x', rand 2**48;

$LakeWrite::setup_sql = "
	ALTER SERVER lake OPTIONS (SET warehouse 's3://$ENV{S3_BUCKET}/$prefix',
		endpoint '$ENV{S3_ENDPOINT}', region '$ENV{S3_REGION}', path_style 'true');
	CREATE USER MAPPING FOR PUBLIC SERVER lake OPTIONS (
		access_key_id '$ENV{S3_ACCESS_KEY_ID}',
		secret_access_key '$ENV{S3_SECRET_ACCESS_KEY}')";
$ENV{TRANSFERS_SECONDS} ||= 6;
do 'transfers.pl';
die $@ if $@;
