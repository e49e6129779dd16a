-- The tables of storm.py, apart from the two that it creates and tiers.
--
-- Each change adds rows to the ledger with a sign of 1 or -1.  Moves fire no triggers, so under any
-- snapshot the ledger sums up to the tables.

CREATE TABLE ledger (sign integer, rel text, contents text);

CREATE FUNCTION enter() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
	INSERT INTO ledger SELECT -1, TG_ARGV[0], OLD::text WHERE TG_OP <> 'INSERT';
	INSERT INTO ledger SELECT 1, TG_ARGV[0], NEW::text WHERE TG_OP <> 'DELETE';
	RETURN NULL;
END $$;

CREATE TRIGGER enter AFTER INSERT OR UPDATE OR DELETE ON account
	FOR EACH ROW EXECUTE FUNCTION enter('account');
CREATE TRIGGER enter AFTER INSERT OR UPDATE OR DELETE ON entry
	FOR EACH ROW EXECUTE FUNCTION enter('entry');

CREATE VIEW violations (problem, example) AS
WITH a AS MATERIALIZED (TABLE account), e AS MATERIALIZED (TABLE entry)
SELECT 'the total has changed', sum(balance)::text FROM a HAVING sum(balance) <> 0
UNION ALL
SELECT 'a key is duplicated', id::text FROM a GROUP BY id HAVING count(*) > 1
UNION ALL
SELECT 'a key is duplicated', lower(email) FROM a GROUP BY lower(email), at HAVING count(*) > 1
UNION ALL
SELECT 'a key is duplicated', id::text FROM e GROUP BY id HAVING count(*) > 1
UNION ALL
SELECT 'a row is an orphan', e::text FROM e WHERE account NOT IN (SELECT id FROM a)
UNION ALL
SELECT CASE WHEN sum(sign) > 0 THEN 'a row is lost' ELSE 'a row has come back' END, rel || contents
FROM (TABLE ledger
	  UNION ALL SELECT -1, 'account', a::text FROM a
	  UNION ALL SELECT -1, 'entry', e::text FROM e) all_rows
GROUP BY rel, contents HAVING sum(sign) <> 0;
