// The forms that change ACLs and users.

import { Action, type Changes } from "../parts/action.tsx";
import { Check, Choice, Field, useFields } from "../parts/form.tsx";
import { type NewPassword, showPassword } from "../parts/passwords.tsx";
import type { Output } from "../use_call.ts";
import { useVisit } from "../visit.ts";

/** The operations of each resource type, by its flag. */
export const OPERATIONS: Readonly<Record<string, readonly string[]>> = {
  "topic": [
    "write",
    "read",
    "describe",
    "create",
    "delete",
    "alter",
    "describe-configs",
    "alter-configs",
  ],
  "group": ["read", "describe", "delete"],
  "transactional-id": ["write", "describe"],
  "cluster": [
    "describe",
    "create",
    "alter",
    "describe-configs",
    "alter-configs",
    "cluster-action",
    "idempotent-write",
  ],
};

export function choices(words: readonly string[]): [string, string][] {
  return words.map((word) => [word, word]);
}

export function ChangeAcl({ onChanged }: Changes) {
  const [fields, bind] = useFields({
    verb: "add",
    user: "",
    operation: "",
    kind: "topic",
    name: "",
    prefix: "",
    deny: "",
  });
  const { verb, user, kind, name, prefix, deny } = fields;
  const operations = [...OPERATIONS[kind], "all"];
  const operation = operations.includes(fields.operation)
    ? fields.operation
    : operations[0];
  const isCluster = kind === "cluster";
  const flags = {
    [kind]: isCluster || name,
    prefix: !isCluster && prefix !== "",
    deny: deny !== "",
    ...verb === "remove" && { yes: true },
  };
  return (
    <Action
      title="Add or remove an ACL"
      button={verb === "add" ? "Add ACL" : "Remove ACL"}
      call={{ command: `acl ${verb}`, args: [user, operation], flags }}
      asks={verb === "add" ? "never" : "if-warned"}
      confirm="Remove it anyway"
      controls={{ prefix: "Prefix", deny: "Deny" }}
      done={() => "Done."}
      onChanged={onChanged}
    >
      <Choice
        label="Change"
        of={choices(["add", "remove"])}
        {...bind("verb")}
      />
      <Field label="Principal" placeholder="alice" required {...bind("user")} />
      <Choice
        label="ACL operation"
        of={choices(operations)}
        {...bind("operation")}
        value={operation}
      />
      <Choice
        label="Resource type"
        of={choices(Object.keys(OPERATIONS))}
        {...bind("kind")}
      />
      {!isCluster && <Field label="Resource name" required {...bind("name")} />}
      {!isCluster && <Check label="Prefix" {...bind("prefix")} />}
      <Check label="Deny" {...bind("deny")} />
    </Action>
  );
}

const USER_BUTTONS: Readonly<Record<string, string>> = {
  create: "Create user",
  rotate: "Rotate password",
  delete: "Delete user",
};

export function ChangeUser({ onChanged }: Changes) {
  const [{ verb, user, typed }, bind] = useFields({
    verb: "create",
    user: "",
    typed: "",
  });
  const setBy = useVisit().user;
  const isConfirmed = verb === "create" || typed === user;
  const done = (_: string, { rows: [row] }: Output<unknown>) => {
    const { user, password } = row as Partial<NewPassword>;
    return password === undefined
      ? `Deleted ${user}.`
      : `Set a password for ${user}.`;
  };
  return (
    <Action
      title="Change a user"
      button={USER_BUTTONS[verb]}
      call={isConfirmed
        ? {
          command: `user ${verb}`,
          args: [user],
          flags: verb === "delete" ? { yes: true } : {},
        }
        : null}
      done={done}
      onDone={({ rows: [row] }) => {
        const added = { ...row as NewPassword, setBy };
        if (added.password) showPassword(added);
      }}
      onChanged={onChanged}
    >
      <Choice
        label="Action"
        of={choices(Object.keys(USER_BUTTONS))}
        {...bind("verb")}
      />
      <Field label="User name" required {...bind("user")} />
      {verb !== "create" && (
        <Field label="Type the name again" {...bind("typed")} />
      )}
    </Action>
  );
}
