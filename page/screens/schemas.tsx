// The subjects of the schema registry, and the versions of one subject.

import { digits } from "../format.ts";
import { Heading, Named } from "../parts/basics.tsx";
import { Card } from "../parts/card.tsx";
import { PayloadLine, PayloadWhole } from "../parts/payload.tsx";
import { type Column, column, figure, Table } from "../parts/table.tsx";
import type { Params } from "../place.ts";
import { useCall } from "../use_call.ts";
import { Action, type Changes } from "../parts/action.tsx";
import { Choice, Field, TextArea, useFields } from "../parts/form.tsx";

interface Version {
  readonly subject: string;
  readonly version: number;
  readonly id: number;
  readonly type: string;
  readonly schema: string;
}

const DETAILS: Column<Version>[] = [
  figure("Schema id", (row) => row.id, digits),
  column("Format", (row) => row.type),
  {
    title: "Schema",
    kind: "rest",
    value: (row) => row.schema,
    cell: (row) => <PayloadLine of={row.schema.replaceAll(/\s+/g, " ")} />,
  },
];

const SUBJECT_COLUMNS: Column<Version>[] = [
  column(
    "Subject",
    (row) => row.subject,
    (row) => <Named on="schemas" name={row.subject} />,
  ),
  figure("Latest version", (row) => row.version),
  ...DETAILS,
];

const VERSION_COLUMNS: Column<Version>[] = [
  figure("Version", (row) => row.version),
  ...DETAILS,
];

export function Schemas({ params: { name } }: { params: Params }) {
  const listed = useCall<Version>(
    { command: "schema list", args: name ? [name] : [] },
    "once",
  );
  return (
    <>
      <Heading title={name ?? "Schemas"} within={name && "Schemas"} />
      <Card
        title={name ? "Versions" : "Subjects"}
        of={listed}
        canRefresh
        output="json"
      >
        <Table
          rows={name ? listed.rows.toReversed() : listed.rows}
          columns={name ? VERSION_COLUMNS : SUBJECT_COLUMNS}
          hasFilter={!name}
          detail={name ? (row) => <PayloadWhole of={row.schema} /> : undefined}
          empty="There are no subjects. kq schema register SUBJECT FILE creates one."
        />
      </Card>
      <RegisterSchema
        name={name}
        known={listed.rows}
        onChanged={listed.again}
      />
    </>
  );
}

const FORMATS = [["AVRO", "Avro"], ["PROTOBUF", "Protobuf"], [
  "JSON",
  "JSON Schema",
]] as const;

function RegisterSchema(
  { name = "", known, onChanged }: Changes & {
    name?: string;
    known: readonly Version[];
  },
) {
  const [{ subject, chosen, schema }, bind] = useFields({
    subject: name,
    chosen: "",
    schema: "",
  });
  const type = chosen ||
    known.findLast((each) => each.subject === subject)?.type || "AVRO";
  return (
    <Action
      title="Register a schema"
      button="Register"
      call={schema === "" ? null : {
        command: "schema register",
        args: [subject, "-"],
        flags: { type },
        input: schema,
      }}
      done={(_, { rows: [row] }) => {
        const { id, isNew } = row as { id: number; isNew: boolean };
        return `${isNew ? "Registered" : "Already registered"} with id ${id}.`;
      }}
      onChanged={onChanged}
    >
      <Field
        label="Subject"
        placeholder="orders-value"
        required
        {...bind("subject")}
      />
      <Choice label="Format" of={FORMATS} {...bind("chosen")} value={type} />
      <TextArea label="Schema" rows={6} {...bind("schema")} />
    </Action>
  );
}
