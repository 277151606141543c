// A call as a line to paste into a shell.

import { useState } from "preact/hooks";
import {
  type Call,
  commandLine,
} from "../../core/platform/base/command_call.ts";
import { useVisit } from "../visit.ts";
import { Badge } from "./basics.tsx";
import { USES_SCHEMAS } from "../../core/broker/features/console/call.ts";

export function CommandLine(
  { call, output, label }: { call: Call; label?: string; output?: string },
) {
  const { flags, registryUrl } = useVisit();
  const registry = USES_SCHEMAS.includes(call.command) && registryUrl;
  const line = commandLine({
    ...call,
    flags: { ...call.flags, o: output, "schema-registry": registry, ...flags },
  });
  return (
    <footer class="command">
      {label && <Badge>{label}</Badge>}
      <code data-testid="command">{line}</code>
      <CopyButton text={line} />
    </footer>
  );
}

export function CopyButton({ text }: { text: string }) {
  const [copied, setCopied] = useState("");
  const copy = () =>
    navigator.clipboard.writeText(text).then(
      () => setCopied(text),
      () => setCopied(""),
    );
  return (
    <button type="button" onClick={copy} onBlur={() => setCopied("")}>
      {copied === text ? "Copied" : "Copy"}
    </button>
  );
}
