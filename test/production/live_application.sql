-- Prepares a database for live_application.py.  A superuser runs this.
CREATE ROLE dashboards;
ALTER DEFAULT PRIVILEGES FOR ROLE :owner GRANT SELECT ON TABLES TO dashboards;
CREATE SCHEMA bank AUTHORIZATION :owner;

-- Takes a writer's locks on tables of the page, without changing what it shows.  It takes all
-- tables of the schema crm in a random order, and one other table.
CREATE FUNCTION bank.touch_tables() RETURNS void LANGUAGE plpgsql AS $$
DECLARE
  name text;
BEGIN
  FOR name IN
    SELECT format('%I.%I', nspname, relname)
    FROM (SELECT nspname, relname, row_number() OVER (PARTITION BY nspname ORDER BY random()) AS n
          FROM pg_class JOIN pg_namespace s ON s.oid = relnamespace
          WHERE nspname IN ('public', 'crm') AND relkind IN ('r', 'p') AND NOT relispartition) t
    WHERE nspname = 'crm' OR n = 1
    ORDER BY random()
  LOOP
    BEGIN
      EXECUTE format('LOCK TABLE ONLY %s IN ROW EXCLUSIVE MODE', name);
    EXCEPTION WHEN undefined_table THEN
      -- The page has dropped or renamed it.
    END;
    PERFORM pg_sleep(0.002);
  END LOOP;
END $$;
