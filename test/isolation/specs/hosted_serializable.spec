# Write skew is detected although the two transactions see different versions of a catalog row.

setup
{
	CREATE EXTENSION lakefdw;
	SELECT create_lake_server();
	CREATE TABLE a (n int) USING iceberg;
	CREATE TABLE b (n int) USING iceberg;
	CREATE TABLE h (n int);
}
setup { INSERT INTO a VALUES (0); }

teardown
{
	DROP TABLE a, b, h;
	DROP SERVER lake CASCADE;
	DROP EXTENSION lakefdw;
}

session s1
setup { BEGIN ISOLATION LEVEL SERIALIZABLE; }
step s1_read { TABLE a; }
step s1_write { INSERT INTO h VALUES (1); }
step s1_commit { COMMIT; }

session s2
setup { BEGIN ISOLATION LEVEL SERIALIZABLE; }
step s2_read { TABLE h; }
step s2_write { UPDATE a SET n = 2; }
step s2_other { INSERT INTO b VALUES (2); }
step s2_commit { COMMIT; }

session s3
step s3_compact { SELECT count(*) FROM lake.rewrite_data_files('a', options => jsonb_build_object('rewrite-all', 'true')); }
step s3_tag { SELECT name FROM lake.create_tag('a', 'tag'); }

# The read comes before the conflicting commit, or after it.
permutation s1_read s3_tag s2_read s2_write s1_write s1_commit s2_commit
permutation s1_read s3_tag s2_read s2_write s1_write s2_commit s1_commit
permutation s1_write s3_compact s2_read s2_write s2_commit s1_read s1_commit

# A commit to another table is no conflict.
permutation s1_read s3_tag s2_read s2_other s1_write s2_commit s1_commit
permutation s1_write s3_compact s2_read s2_other s2_commit s1_read s1_commit
