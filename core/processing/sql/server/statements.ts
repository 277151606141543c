// /ksql: runs statements in order and returns an entity for each that has a result.

import { awaitAssertion } from "../cluster/assertions.ts";
import { retentionWarning } from "../cluster/retention.ts";
import { changeSetting } from "../plan/settings.ts";
import {
  changeVariable,
  fillVariables,
  splitStatements,
} from "../text/split_statements.ts";
import { parseStatements } from "../text/statements.ts";
import type { Statement, StatementOf } from "../text/syntax.ts";
import { commandKey } from "./command_records.ts";
import { describeEntity, explainEntity, showEntity } from "./descriptions.ts";
import type { Entity } from "./entities.ts";
import { insertRow } from "./inserts.ts";
import { checkServed } from "./pull_checks.ts";
import { closePush } from "./queries.ts";
import {
  type Asked,
  askedBy,
  type Call,
  parseBody,
  readBody,
  RequestError,
  statementError,
} from "./requests.ts";
import { jsonBodyText } from "../../../platform/http/json_body.ts";

/** @throws {RequestError} For the first statement that fails; earlier ones stay applied. */
export async function handleStatements(call: Call): Promise<Entity[]> {
  const asked = await askedBy(call, await readBody(call.exchange), "ksql");
  return await runStatements(call, asked);
}

async function runStatements(call: Call, asked: Asked): Promise<Entity[]> {
  const entities: Entity[] = [];
  for (const piece of splitStatements(asked.text)) {
    const given = piece.text.trimStart();
    try {
      for (
        const { statement, text } of parseStatements(
          fillVariables(given, asked.variables),
        )
      ) {
        call.revoked.throwIfAborted();
        // A comment may end its last line.
        const statementText = text.includes("--", text.lastIndexOf("\n"))
          ? `${text}\n;`
          : `${text};`;
        const entity = await runStatement(call, statement, {
          ...asked,
          text: statementText,
        });
        if (entity) {
          entities.push({
            ...entity,
            statementText,
            warnings: entity.warnings ?? [],
          });
        }
      }
    } catch (error) {
      throw statementError(error, `${given};`, entities);
    }
  }
  return entities;
}

async function runStatement(
  call: Call,
  statement: Statement,
  asked: Asked,
): Promise<Entity | void> {
  const { engine, user } = call;
  const { text, settings, variables } = asked;
  switch (statement.kind) {
    case "set":
      return changeSetting(settings, statement);
    case "define":
      return changeVariable(variables, statement);
    case "insertValues":
      return await insertRow(call, statement, settings);
    case "show":
      return await showEntity(call, statement, asked);
    case "describe":
      return await describeEntity(call, statement);
    case "explain":
      return await explainEntity(call, statement, asked);
    case "assertTopic":
    case "assertSchema":
      return await assertionEntity(call, statement);
  }
  const key = commandKey(statement);
  if (key === null) {
    throw new RequestError(
      "SELECT and PRINT are sent to /query or /query-stream",
      40002,
    );
  }
  if (statement.kind === "terminate") {
    const id = call.pushes.keys().find((own) =>
      own.toUpperCase() === statement.id.toUpperCase()
    );
    if (id !== undefined) {
      await closePush(call, id);
      return { "@type": "terminate_query", queryId: id, wasTerminated: true };
    }
  }
  if ("query" in statement) checkServed(statement.query, false);
  if (
    (statement.kind === "create" || statement.kind === "createAs") &&
    statement.ifNotExists && engine.catalogFor().sources.has(statement.name)
  ) {
    return {
      "@type": "warning_entity",
      message: `${statement.name} is there already`,
    };
  }
  const { offset, status, message, queryId } = await engine.submit(statement, {
    key,
    statement: text,
    settings,
  }, user);
  return {
    "@type": "currentStatus",
    commandId: key,
    commandStatus: { status, message, queryId },
    commandSequenceNumber: offset,
    warnings: await warningsOf(call, queryId),
  };
}

/** The warnings about a new query. Its statement has succeeded, so a failure to find them is no error. */
async function warningsOf(
  { engine }: Call,
  queryId: string | null,
): Promise<Entity[]> {
  const query = queryId && engine.catalogFor().queries.get(queryId);
  if (!query || query.isInsert) return [];
  const message = await retentionWarning(
    engine.world.cluster,
    query.sink,
    query.plan,
  ).catch(() => null);
  return message === null ? [] : [{ message }];
}

async function assertionEntity(
  { engine, user, exchange, revoked }: Call,
  statement: StatementOf<"assertTopic" | "assertSchema">,
): Promise<Entity> {
  const { registry, clock } = engine.world;
  await awaitAssertion(statement, {
    cluster: user,
    registry,
    clock,
    end: AbortSignal.any([exchange.gone, revoked]),
  }).finally(() => revoked.throwIfAborted());
  const { exists } = statement;
  return statement.kind === "assertTopic"
    ? { "@type": "assert_topic", topicName: statement.topic, exists }
    : {
      "@type": "assert_schema",
      subject: statement.subject,
      id: statement.id,
      exists,
    };
}

/**
 * /ksql/terminate: terminates all queries, drops all sources, and deletes the listed
 * topics of the sources that queries created.
 */
export async function terminateAll(call: Call): Promise<Entity[]> {
  const { engine, user, exchange } = call;
  await user.require("WRITE", engine.commandTopic);
  const { deleteTopicList } = parseBody(
    await jsonBodyText(exchange.body) || "{}",
  );
  let patterns: RegExp[];
  try {
    patterns = (deleteTopicList as string[] ?? []).map((text) =>
      new RegExp(`^(?:${text})$`)
    );
  } catch {
    throw new RequestError(
      "deleteTopicList takes a list of names or regular expressions",
    );
  }
  await engine.catchUp();
  const drops = [...engine.catalogFor().sources.values()].reverse().map(
    ({ what, name, topic, isQueried }) => {
      const isListed = isQueried &&
        patterns.some((pattern) => pattern.test(topic));
      return `DROP ${what} \`${
        name.replaceAll("`", "``").replaceAll("${", () => "$${")
      }\`${isListed ? " DELETE TOPIC" : ""};`;
    },
  );
  return await runStatements(call, {
    text: `TERMINATE ALL;${drops.join("")}`,
    settings: new Map(),
    variables: new Map(),
  });
}
