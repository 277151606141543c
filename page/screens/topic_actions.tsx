// The forms that change topics. Each shows the command that it ran.

import { bytes, moment, setting } from "../format.ts";
import { Card } from "../parts/card.tsx";
import { Button, Check, Field, useFields } from "../parts/form.tsx";
import { type Column, column, figure, Table } from "../parts/table.tsx";
import { useCall } from "../use_call.ts";
import { useVisit } from "../visit.ts";
import { useChange } from "../use_change.ts";
import { Action, ChangeCard, type Changes } from "../parts/action.tsx";

export function CreateTopic({ onChanged }: Changes) {
  const [{ name, partitions, replicas, config }, bind] = useFields({
    name: "",
    partitions: "",
    replicas: "",
    config: "",
  });
  const flags = { partitions, "replication-factor": replicas, config };
  return (
    <Action
      title="Create a topic"
      button="Create"
      call={{ command: "topic create", args: [name], flags }}
      controls={{
        partitions: "Partitions",
        "replication-factor": "Replicas",
        config: "Setting",
      }}
      done={(topic) => `Created ${topic}.`}
      onChanged={onChanged}
    >
      <Field label="Name" required {...bind("name")} />
      <Field
        label="Partitions"
        size="narrow"
        placeholder="default"
        {...bind("partitions")}
      />
      <Field
        label="Replicas"
        size="narrow"
        placeholder="default"
        {...bind("replicas")}
      />
      <Field
        label="Setting"
        placeholder="cleanup.policy=compact"
        {...bind("config")}
      />
    </Action>
  );
}

interface SettingChange {
  readonly name: string;
  readonly oldValue: string | null;
  readonly newValue: string | null;
}

const CHANGE_COLUMNS: Column<SettingChange>[] = [
  column("Setting", (row) => row.name),
  column("Old value", (row) => setting(row.name, row.oldValue)),
  column("New value", (row) => setting(row.name, row.newValue)),
];

function showChanges(rows: readonly unknown[]) {
  return (
    <Table rows={rows as SettingChange[]} columns={CHANGE_COLUMNS} empty="" />
  );
}

export function ConfigureTopic(
  { name, onChanged }: Changes & { name: string },
) {
  const [{ key, value, reset }, bind] = useFields({
    key: "",
    value: "",
    reset: "",
  });
  const call = reset
    ? { command: "config unset", args: ["topic", name, key] }
    : { command: "config set", args: ["topic", name, `${key}=${value}`] };
  return (
    <Action
      title="Configure"
      button="Preview the change"
      confirm="Save"
      show={showChanges}
      canUndo
      call={key ? call : null}
      done={() => "Saved."}
      onChanged={onChanged}
    >
      <Field label="Setting" placeholder="retention.ms" {...bind("key")} />
      {!reset && <Field label="New value" {...bind("value")} />}
      <Check label="Reset to the default" {...bind("reset")} />
    </Action>
  );
}

export function AddPartitions(
  { name, onChanged }: Changes & { name: string },
) {
  const [{ partitions }, bind] = useFields({ partitions: "" });
  return (
    <Action
      title="Add partitions"
      button="Preview the increase"
      confirm="Add the partitions"
      call={partitions
        ? { command: "topic alter", args: [name], flags: { partitions } }
        : null}
      done={() => "Added."}
      onChanged={onChanged}
    >
      <Field
        label="Increase partitions to"
        size="narrow"
        {...bind("partitions")}
      />
    </Action>
  );
}

export function DeleteTopic({ name }: { name: string }) {
  const [{ typed }, bind] = useFields({ typed: "" });
  const call = typed === name
    ? { command: "topic delete", args: [name], flags: { yes: true } }
    : null;
  return (
    <Action
      title="Delete the topic"
      button="Preview the deletion"
      confirm="Delete the topic"
      call={call}
      done={(topic, { undo }) =>
        undo
          ? `Deleted ${topic}. It is in the trash, and the Topics screen can undelete it.`
          : `Deleted ${topic}.`}
    >
      <p class="notes">
        Unless the preview warns otherwise, the topic goes to the trash, for 24
        hours by default.
      </p>
      <Field label="Type the topic's name" {...bind("typed")} />
    </Action>
  );
}

interface DeletedTopic {
  readonly name: string;
  readonly topicId: string;
  readonly partitionCount: number;
  readonly sizeBytes: number;
  readonly expires: string;
}

/** Shown only if the brokers keep deleted topics, and have some. */
export function DeletedTopics({ onChanged }: Changes) {
  const { mayWrite } = useVisit();
  const deleted = useCall<DeletedTopic>({
    command: "topic list",
    flags: { deleted: true },
  });
  const [{ as }, bind] = useFields({ as: "" });
  const change = useChange({
    onApplied: () => {
      deleted.again();
      onChanged?.();
    },
  });
  const undelete = ({ name, topicId }: DeletedTopic) => (
    <Button
      disabled={!mayWrite || change.isRunning}
      onPress={() =>
        change.start({
          command: "topic undelete",
          args: [name],
          flags: { id: topicId, as },
        }, "never")}
    >
      Undelete {name}
    </Button>
  );
  return (
    <>
      {deleted.rows.length > 0 && (
        <Card
          title="Deleted topics"
          of={deleted}
          tools={mayWrite && (
            <Field
              label="Restore as"
              placeholder="its own name"
              {...bind("as")}
            />
          )}
        >
          <Table
            rows={deleted.rows}
            columns={[
              column<DeletedTopic>("Topic", (row) => row.name),
              figure<DeletedTopic>("Partitions", (row) => row.partitionCount),
              figure<DeletedTopic>("On disk", (row) => row.sizeBytes, bytes),
              column<DeletedTopic>(
                "Kept until",
                (row) => moment(Date.parse(row.expires)),
              ),
              column<DeletedTopic>("Action", (row) => row.name, undelete),
            ]}
            empty="No deleted topics."
          />
        </Card>
      )}
      {change.wanted && (
        <ChangeCard
          title="Undelete"
          change={change}
          controls={{ as: "Restore as" }}
        >
          {change.isDone && <p class="empty">Restored.</p>}
        </ChangeCard>
      )}
    </>
  );
}
