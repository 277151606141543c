--@test: a replaced query goes on with its counts
CREATE STREAM rides (zone STRING KEY, km INT) WITH (kafka_topic='rides', value_format='JSON');
CREATE TABLE zones AS SELECT zone, SUM(km) AS km FROM rides GROUP BY zone;
INSERT INTO rides VALUES ('west', 2);
CREATE OR REPLACE TABLE zones AS SELECT zone, SUM(km) AS km FROM rides WHERE km > 5 GROUP BY zone;
INSERT INTO rides VALUES ('west', 3);
INSERT INTO rides VALUES ('west', 7);
ASSERT VALUES zones VALUES ('west', 2);
ASSERT VALUES zones VALUES ('west', 9);

--@test: other aggregates would not fit the state
--@expected.error: any
CREATE STREAM rides (zone STRING KEY, km INT) WITH (kafka_topic='rides', value_format='JSON');
CREATE TABLE zones AS SELECT zone, SUM(km) AS km FROM rides GROUP BY zone;
CREATE OR REPLACE TABLE zones AS SELECT zone, MAX(km) AS km FROM rides GROUP BY zone;

--@test: stored rows are still read after a column is added
CREATE TABLE cars (id INT PRIMARY KEY, km INT) WITH (kafka_topic='cars', value_format='JSON');
CREATE TABLE old AS SELECT * FROM cars WHERE km > 5;
INSERT INTO cars VALUES (1, 9);
ALTER TABLE cars ADD COLUMN tags ARRAY<STRING>;
CREATE OR REPLACE TABLE old AS SELECT * FROM cars WHERE km > 5;
INSERT INTO cars VALUES (1, 0, ARRAY['new']);
ASSERT VALUES old (id, km) VALUES (1, 9);
ASSERT NULL VALUES old (id) KEY (1);

--@test: a cube has each way to leave items out
CREATE STREAM rides (a STRING, b STRING) WITH (kafka_topic='rides', value_format='JSON');
CREATE STREAM cube AS SELECT CAST(CUBE_EXPLODE(ARRAY[a, b]) AS STRING) AS way FROM rides;
INSERT INTO rides VALUES ('x', 'y');
ASSERT VALUES cube VALUES ('[null, null]');
ASSERT VALUES cube VALUES ('[null, y]');
ASSERT VALUES cube VALUES ('[x, null]');
ASSERT VALUES cube VALUES ('[x, y]');

--@test: of several joins the last one alone adds ROWKEY
CREATE STREAM a (id INT KEY, x INT) WITH (kafka_topic='a', value_format='JSON');
CREATE STREAM b (id INT KEY, y INT) WITH (kafka_topic='b', value_format='JSON');
CREATE STREAM c (id INT KEY, z INT) WITH (kafka_topic='c', value_format='JSON');
CREATE STREAM abc AS SELECT ROWKEY, x FROM a FULL JOIN b WITHIN 1 HOUR ON a.id = b.id FULL JOIN c WITHIN 1 HOUR ON a.id = c.id;
INSERT INTO a VALUES (4, 5);
ASSERT VALUES abc VALUES (4, 5);

--@test: keys of groups may get other names
CREATE STREAM rides (a INT KEY, b INT KEY, km INT) WITH (kafka_topic='rides', format='JSON');
CREATE TABLE sums AS SELECT a AS x, b AS y, SUM(km) AS km FROM rides GROUP BY a, b;
INSERT INTO rides VALUES (1, 2, 3);
ASSERT VALUES sums VALUES (1, 2, 3);

--@test: lists inside lists and maps in Protocol Buffers
CREATE STREAM grids (g ARRAY<ARRAY<INT>>, m MAP<STRING, ARRAY<INT>>) WITH (kafka_topic='grids', value_format='PROTOBUF');
INSERT INTO grids VALUES (ARRAY[ARRAY[1, 2], ARRAY[3]], MAP('a' := ARRAY[4]));
ASSERT VALUES grids VALUES (ARRAY[ARRAY[1, 2], ARRAY[3]], MAP('a' := ARRAY[4]));
