# Runs the crash and concurrency tests for external commits on a Delta table.
use strict;
use warnings;
use FindBin;
use Lake;
use LakeWrite;
use PostgreSQL::Test::Utils;

our $is_delta = 1;
do "$FindBin::RealBin/file_catalog.pl";
die $@ if $@;
