"""Nexmark's events, and its queries in SQLite.

python3 queries.py bids | nexmark produce bids -k =     # the records of an input topic
python3 queries.py q5                                   # the expected rows of a query
"""

import argparse
import random
import sqlite3

START_MS = 1_767_225_600_000
TABLES = """
create table persons(time, id, name, city, state);
create table auctions(time, id, seller, category, expires);
create table bids(time, auction, price, bidder);
create table labels(id, label);
create view sales as select expires, id, price, bidder, category from (
  select *, row_number() over (partition by id order by price desc, bids.time) as place
  from auctions join bids on auction = id and bids.time > auctions.time and bids.time < expires) where place = 1;
"""
# The first column is the record's key.
INPUTS = {
    "labels": "select * from labels",
    "persons": "select id, * from persons",
    "auctions": "select id, * from auctions",
    "bids": "select auction, * from bids",
}
QUERIES = {
    "q1": "select time, auction, price * 908 / 1000, bidder from bids",
    "q3": """select name, city, state, auctions.id from auctions join persons on seller = persons.id
             where category = 10 and state in ('OR', 'ID', 'CA')""",
    "q4": "select category, sum(price) / count(*) from sales group by category",
    "q5": """with hops(hop) as (values (1), (2), (3), (4), (5)),
             counts as (select (time / 2000 + hop) * 2000 - 1 as last_ms, auction, count(*) as total
                        from bids, hops group by 1, 2)
             select last_ms, auction, total
             from (select *, max(total) over (partition by last_ms) as top from counts) where total = top""",
    "q7": """select time, auction, price, bidder
             from (select *, max(price) over (partition by time / 10000) as top from bids) where price = top""",
    "q8": """select distinct persons.time / 10000 * 10000, persons.id, name
             from persons join auctions on seller = persons.id and persons.time / 10000 = auctions.time / 10000""",
    "q9": "select * from sales",
    "q11": """with gaps as (select *, time - lag(time, 1, 0) over (partition by bidder order by time) as gap from bids),
              sessions as (select *, sum(gap > 10000) over (partition by bidder order by time) as session from gaps)
              select min(time), max(time), bidder, count(*) from sessions group by bidder, session""",
    "q13": "select bids.*, label from bids join labels on id = auction % 10000",
}


def generate(events: int) -> sqlite3.Connection:
    """Of 50 events, one is a person, three are auctions, and the rest are bids. They span at least 200 seconds."""
    database = sqlite3.connect(":memory:")
    database.executescript(TABLES)
    draw = random.Random(1)

    def insert(table: str, *row: int | str) -> None:
        database.execute(f"insert into {table} values ({','.join('?' * len(row))})", row)

    def recent(latest: int) -> int:
        """Half of the picks go to one popular id, and a few to one that does not exist yet."""
        return latest // 10 * 10 if draw.random() < 0.5 else draw.randint(max(latest - 100, 0), latest + 3)

    person, auction, time = 0, 0, START_MS
    for event in range(events):
        time += max(200_000 // events, 1)
        if event % 50 == 0:
            person += 1
            state = draw.choice(["AZ", "CA", "ID", "OR", "WA", "WY"])
            insert("persons", time, person, f"person-{person}", f"city-{draw.randrange(10)}", state)
        elif event % 50 <= 3:
            auction += 1
            insert("auctions", time, auction, recent(person), draw.randint(10, 14), time + draw.randint(1, 20_000))
        else:
            insert("bids", time, recent(auction), 100 * draw.randint(1, 1_000), recent(person))
    for extra in range(30):  # a minute later and in every partition, so that all auctions expire
        insert("bids", time + 60_000 + extra, extra, 100, extra)
    for label in range(min(auction, 10_000)):
        insert("labels", label, f"label-{label}")
    return database


def lines(database: sqlite3.Connection, name: str) -> list[str]:
    """KEY=VALUE for an input, and the value for a query."""
    rows = [",".join(map(str, row)) for row in database.execute((INPUTS | QUERIES)[name])]
    return [row.replace(",", "=", 1) for row in rows] if name in INPUTS else rows


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("name", choices=INPUTS | QUERIES)
    parser.add_argument("--events", type=int, default=10_000)
    options = parser.parse_args()
    print("\n".join(lines(generate(options.events), options.name)))
