# Helpers for TAP tests that read a copy of the sample lake or modify its
# files.
package Lake;

use strict;
use warnings;
use Compress::Raw::Zlib;
use Exporter 'import';
use File::Basename;
use PostgreSQL::Test::Cluster;
use PostgreSQL::Test::Utils;
use Test::More;

our @EXPORT = qw(init_node lake_node lake_copy import_lake only_file slurp write_file varint
	zigzag repeat_records);

# A process writes its coverage counters only if it exits normally, but
# PostgreSQL::Test::Cluster's END block, which runs later, uses an immediate shutdown.
END
{
	local $?;

	if ($ENV{COVERAGE})
	{
		$_->stop('fast', fail_ok => 1) foreach @PostgreSQL::Test::Cluster::all_nodes;
	}
}

# Initializes a node, with the options of PostgreSQL::Test::Cluster's init.  The first
# node of a test is a copy of a template, which takes a tenth of the time of initdb.
# Later ones must have their own system identifier, by which lakefdw recognizes copies.
sub init_node
{
	my ($node, %options) = @_;
	local $ENV{PATH} = $ENV{PATH};

	$ENV{PATH} = dirname(__FILE__) . "/bin:$ENV{PATH}" if $ENV{LAKE_INITDB_TEMPLATE};
	$node->init(extra => [ '--encoding=UTF8', '--locale=C' ], %options);
	delete $ENV{LAKE_INITDB_TEMPLATE};
	return;
}

# Starts and returns a node with the given postgresql.conf settings.  Autovacuum is
# off because its snapshots would delay the deletion of files at random times.
sub lake_node
{
	my ($name, @settings) = @_;
	my $node = PostgreSQL::Test::Cluster->new($name);

	init_node($node);
	$node->append_conf('postgresql.conf', "$_\n") foreach 'autovacuum = off', @settings;
	$node->start;
	return $node;
}

# Copies the sample lake to a temporary directory, and returns its path.
sub lake_copy
{
	my $dir = PostgreSQL::Test::Utils::tempdir() . '/lake';

	system_or_bail('cp', '-r', $ENV{LAKE_DIR}, $dir);
	return $dir;
}

# Returns SQL that creates the server "lake" and imports each namespace into a
# schema named after the namespace's last level.
sub import_lake
{
	my ($dir, @namespaces) = @_;
	my $sql = "CREATE EXTENSION IF NOT EXISTS lakefdw;
		CREATE SERVER lake FOREIGN DATA WRAPPER lakefdw OPTIONS
		(catalog 'file', warehouse '$dir', path_map 'file:///srv/lake=$dir');\n";

	foreach my $namespace (@namespaces)
	{
		my $schema = $namespace =~ s/.*\.//r;
		$sql .= "CREATE SCHEMA $schema;
			IMPORT FOREIGN SCHEMA \"$namespace\" FROM SERVER lake INTO $schema;\n";
	}
	return $sql;
}

# Returns the file that matches a glob pattern.  There must be exactly one.
sub only_file
{
	my ($pattern) = @_;
	my @files = glob $pattern;

	BAIL_OUT("$pattern: " . scalar(@files) . ' files') if @files != 1;
	return $files[0];
}

sub slurp
{
	my ($path) = @_;
	open my $file, '<:raw', $path or BAIL_OUT("$path: $!");
	local $/;
	return scalar <$file>;
}

sub write_file
{
	my ($path, @parts) = @_;
	open my $file, '>:raw', $path or BAIL_OUT("$path: $!");
	print $file @parts;
	close $file or BAIL_OUT("$path: $!");
	return;
}

# ---- Avro and Thrift ----

sub varint
{
	my ($value) = @_;
	my $out = '';

	for (; $value > 127; $value >>= 7)
	{
		$out .= chr($value & 127 | 128);
	}
	return $out . chr($value);
}

sub zigzag { return varint($_[0] << 1); }

sub read_long
{
	my ($bytes, $at) = @_;
	my ($value, $shift, $byte) = (0, 0);

	do
	{
		$byte = ord substr $$bytes, $$at++, 1;
		$value |= ($byte & 127) << $shift;
		$shift += 7;
	} while ($byte & 128);
	return $value >> 1 ^ -($value & 1);
}

sub read_bytes
{
	my ($bytes, $at) = @_;
	my $len = read_long($bytes, $at);

	$$at += $len;
	return substr $$bytes, $$at - $len, $len;
}

# Takes an Avro file with a single block, and returns an uncompressed file that
# repeats its records $times times.  $times must be a multiple of 10.
sub repeat_records
{
	my ($bytes, $times) = @_;
	my $at = 4;
	my %header;

	while (my $count = read_long(\$bytes, \$at))
	{
		for (1 .. $count)
		{
			my $key = read_bytes(\$bytes, \$at);
			$header{$key} = read_bytes(\$bytes, \$at);
		}
	}
	my $sync = substr $bytes, $at, 16;
	$at += 16;
	my $count = read_long(\$bytes, \$at);
	my $block = read_bytes(\$bytes, \$at);
	if (($header{'avro.codec'} // 'null') eq 'deflate')
	{
		my $inflate = Compress::Raw::Zlib::Inflate->new(-WindowBits => -15);
		my $records;
		$inflate->inflate($block, $records);
		$block = $records;
	}
	$header{'avro.codec'} = 'null';
	my $out = "Obj\1" . zigzag(scalar keys %header);
	$out .= zigzag(length $_) . $_ . zigzag(length $header{$_}) . $header{$_}
		foreach sort keys %header;
	$out .= zigzag(0) . $sync;
	# Each output block holds ten copies.
	my $many = zigzag(10 * $count) . zigzag(10 * length $block) .
		$block x 10 . $sync;
	return $out . $many x ($times / 10);
}

1;
