-- The database of docs/repairing.md. Run it as a superuser.
CREATE ROLE troupe LOGIN PASSWORD :'password';
CREATE DATABASE shop;
\connect shop

CREATE TABLE orders (id text PRIMARY KEY, items bigint, cents bigint);
GRANT SELECT, INSERT, UPDATE, DELETE ON orders TO troupe;
GRANT CREATE ON SCHEMA public TO troupe; -- for the table troupe_positions
