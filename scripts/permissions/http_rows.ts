// The permissions of SQL statements at a server, and of the schema registry's routes.

import type { Statement } from "../../core/processing/sql/text/syntax.ts";
import type { Permissions } from "../../core/tools/cli/permissions.ts";

/** The stream `s` is on the tenant's topic, and `other` on `_source`, which stands for any source. */
interface StatementRow extends Permissions {
  readonly title: string;
  readonly example: string;
  /** Statements that a super user runs first. */
  readonly before?: string;
}

const TYPES = "Write Topic _confluent-ksql-s_command_topic";
const COMMAND_TOPIC =
  "on the server's command topic; `s` stands for its service id";
const QUERY =
  "SET 'auto.offset.reset'='latest'; CREATE STREAM o WITH (kafka_topic='a-t') AS SELECT * FROM other;";

/** A new kind of statement does not compile without a row. `null` is for the shell or for test files only. */
export const STATEMENT_ROWS: Readonly<
  Record<Statement["kind"], StatementRow | null>
> = {
  create: {
    title: "CREATE STREAM, CREATE TABLE",
    needs: "Read Topic",
    note: "Create for a new topic; Write for OR REPLACE",
    example:
      "CREATE STREAM n (a INT) WITH (kafka_topic='a-t', value_format='JSON');",
  },
  createAs: {
    title: "CREATE … AS SELECT",
    needs: "Read Topic _source, Write Topic",
    note: "Create for a new topic; the query then runs as the server's user",
    example: QUERY,
  },
  insertSelect: {
    title: "INSERT … SELECT",
    needs: "Read Topic _source, Write Topic",
    example: "INSERT INTO s SELECT * FROM other;",
  },
  insertValues: {
    title: "INSERT … VALUES",
    needs: "Write Topic",
    example: "INSERT INTO s VALUES (1);",
  },
  select: { title: "SELECT", needs: "Read Topic", example: "SELECT * FROM s;" },
  print: {
    title: "PRINT",
    needs: "Read Topic",
    example: "PRINT 'a-t' FROM BEGINNING LIMIT 1;",
  },
  alter: {
    title: "ALTER",
    needs: "Write Topic",
    example: "ALTER STREAM s ADD COLUMN b INT;",
  },
  drop: {
    title: "DROP … DELETE TOPIC",
    needs: "Write Topic, Delete Topic",
    note: "without DELETE TOPIC, only Write",
    example: "DROP STREAM s DELETE TOPIC;",
  },
  pause: {
    title: "PAUSE, RESUME",
    needs: "Read Topic _source, Write Topic",
    before: QUERY,
    example: "PAUSE ALL;",
  },
  terminate: {
    title: "TERMINATE",
    needs: "Write Topic",
    note: "on the output topic",
    before: QUERY,
    example: "TERMINATE ALL;",
  },
  createType: {
    title: "CREATE TYPE",
    needs: TYPES,
    note: COMMAND_TOPIC,
    example: "CREATE TYPE n AS INT;",
  },
  dropType: {
    title: "DROP TYPE",
    needs: TYPES,
    note: COMMAND_TOPIC,
    before: "CREATE TYPE n AS INT;",
    example: "DROP TYPE n;",
  },
  show: {
    title: "SHOW",
    needs: "",
    note: "SHOW TOPICS lists what the user may describe",
    example: "SHOW STREAMS;",
  },
  describe: { title: "DESCRIBE", needs: "", example: "DESCRIBE s;" },
  explain: { title: "EXPLAIN", needs: "", example: "EXPLAIN SELECT * FROM s;" },
  set: {
    title: "SET",
    needs: "",
    example: "SET 'auto.offset.reset'='earliest';",
  },
  define: { title: "DEFINE", needs: "", example: "DEFINE v='1';" },
  assertTopic: {
    title: "ASSERT TOPIC",
    needs: "",
    note: "sees what the user may describe",
    example: "ASSERT NOT EXISTS TOPIC 'none';",
  },
  assertSchema: {
    title: "ASSERT SCHEMA",
    needs: "",
    example: "ASSERT NOT EXISTS SCHEMA SUBJECT 'none';",
  },
  runScript: null,
  spool: null,
  assertValues: null,
  assertSource: null,
};

const ANY_SUBJECT = "Write Topic _schemas";
const OWN_SUBJECT = {
  needs: "Write Topic",
  note:
    "for the subjects `TOPIC-key` and `TOPIC-value`; Write on `_schemas` for others",
};

/** Routes other than GET, which needs no permission. `SUBJECT` is a subject of the tenant's topic. */
export const REGISTRY_ROWS: Readonly<Record<string, Permissions>> = {
  "POST /subjects/SUBJECT": { needs: "" },
  "POST /compatibility/subjects/SUBJECT/versions": { needs: "" },
  "POST /subjects/SUBJECT/versions": OWN_SUBJECT,
  "DELETE /subjects/SUBJECT": OWN_SUBJECT,
  "DELETE /subjects/SUBJECT/versions/1": OWN_SUBJECT,
  "PUT /config/SUBJECT": OWN_SUBJECT,
  "DELETE /config/SUBJECT": OWN_SUBJECT,
  "PUT /config": { needs: ANY_SUBJECT },
  "DELETE /config": { needs: ANY_SUBJECT },
  "PUT /mode/SUBJECT": { needs: ANY_SUBJECT },
  "DELETE /mode/SUBJECT": { needs: ANY_SUBJECT },
};

interface RouteRow extends Permissions {
  readonly before?: string;
  readonly body?: string;
  readonly query?: string;
}

const SELECT = '{"ksql": "SELECT * FROM s;", "sql": "SELECT * FROM s;"}';

/** The routes of a SQL server, besides the registry's. `ID` is a push query on the tenant's topic. */
export const SQL_ROUTE_ROWS: Readonly<Record<string, RouteRow>> = {
  "POST /ksql": {
    needs: "",
    note: "and what its statements need",
    body: '{"ksql": "SHOW STREAMS;"}',
  },
  "POST /ksql/terminate": {
    needs: `${TYPES}, Write Topic`,
    before: "DROP STREAM other;",
    note:
      "that is, on the server's command topic and on the topics of all streams and tables",
  },
  "POST /query": { needs: "Read Topic", body: SELECT },
  "POST /query-stream": { needs: "Read Topic", body: SELECT },
  "WS /ws/query": { needs: "Read Topic", query: `request=${SELECT}` },
  "POST /inserts-stream": {
    needs: "Write Topic",
    body: '{"target": "s"}\n{"a": 1}\n',
  },
  "POST /close-query": { needs: "Read Topic", body: '{"queryId": "ID"}' },
  "GET /": { needs: "" },
  "GET /info": { needs: "" },
  "GET /healthcheck": { needs: "" },
  "GET /metrics": { needs: "" },
  "GET /status": { needs: "" },
  "GET /status/stream/S/create": { needs: "" },
  "GET /clusterStatus": { needs: "" },
  "GET /v1/metadata": { needs: "" },
  "GET /v1/metadata/id": { needs: "" },
  "GET /is_valid_property/auto.offset.reset": { needs: "" },
};

interface BrokerRouteRow extends Permissions {
  /** True if it needs no user. */
  readonly isOpen?: boolean;
  readonly body?: object;
}

const OPEN = { needs: "", note: "also without credentials", isOpen: true };

/** The routes of a broker's HTTPS listener, with those of its console. */
export const BROKER_ROUTE_ROWS: Readonly<Record<string, BrokerRouteRow>> = {
  "GET /": OPEN,
  "GET /api/session": OPEN,
  "DELETE /api/session": OPEN,
  "POST /api/session": { needs: "" },
  "POST /api/run": {
    needs: "",
    note: "and what its command needs",
    body: { command: "broker list" },
  },
  "GET /metrics": {
    needs: "Describe Cluster",
    note: "none with `http.metrics.open`",
  },
  "GET /jolokia/version": {
    needs: "Describe Cluster",
    note: "as for all of `/jolokia`",
  },
};

interface RestRouteRow extends Permissions {
  /** Replaces the route's path in the test. */
  readonly example?: string;
}

const DESCRIBE_TOPIC = { needs: "Describe Topic" };

/** The routes of the REST server. */
export const REST_ROUTE_ROWS: Readonly<Record<string, RestRouteRow>> = {
  "GET /": { needs: "" },
  "GET /brokers": { needs: "" },
  "GET /topics": { needs: "", note: "lists what the user may describe" },
  "POST /topics/TOPIC": { needs: "Write Topic" },
  "POST /topics/TOPIC/partitions/N": { needs: "Write Topic" },
  "GET /topics/TOPIC/records": {
    needs: "Read Topic, Describe Group",
    note: "the group only with `group`",
    example: "/topics/TOPIC/records?group=GROUP&timeout=0",
  },
  "POST /topics/TOPIC/commit": {
    needs: "Read Topic, Read Group",
    example: "/topics/TOPIC/commit?group=GROUP&offsets=0:0",
  },
  "GET /topics/TOPIC": { needs: "Describe Topic, DescribeConfigs Topic" },
  "GET /topics/TOPIC/partitions": DESCRIBE_TOPIC,
  "GET /topics/TOPIC/partitions/N": DESCRIBE_TOPIC,
  "GET /topics/TOPIC/partitions/N/offsets": DESCRIBE_TOPIC,
};
