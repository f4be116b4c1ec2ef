-- The database of docs/use-cases/postgres.md. Run it as a superuser.
CREATE ROLE troupe LOGIN REPLICATION PASSWORD :'password';
CREATE DATABASE shop;
\connect shop

CREATE TABLE orders (
  id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
  product text NOT NULL,
  cents integer NOT NULL,
  card text
);
ALTER TABLE orders REPLICA IDENTITY FULL;
CREATE PUBLICATION troupe FOR TABLE orders;
GRANT SELECT ON orders TO troupe;

CREATE TABLE revenue (product text PRIMARY KEY, orders bigint, cents bigint);
GRANT SELECT, INSERT, UPDATE, DELETE ON revenue TO troupe;
GRANT CREATE ON SCHEMA public TO troupe; -- for the table troupe_positions

INSERT INTO orders (product, cents, card) VALUES ('tea', 350, '4111'), ('cake', 420, '4111'), ('tea', 700, '5500');
