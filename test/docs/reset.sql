-- Removes what the previous page created, including its roles.
DROP DATABASE IF EXISTS examples (FORCE);
SELECT format('DROP OWNED BY %I', rolname), format('DROP ROLE %I', rolname)
FROM pg_roles WHERE rolname <> current_user AND rolname !~ '^pg_' \gexec
CREATE DATABASE examples;
