// kq schema compat

import { command } from "../../core/tools/cli/command.ts";
import { apiFlags, callApi, SUBJECT } from "./_api.ts";

export default command({
  args: [{
    ...SUBJECT,
    doc: "The subject (default: the global level)",
    optional: true,
  }],
  flags: {
    set: {
      kind: "text",
      value: "LEVEL",
      doc:
        "NONE, BACKWARD, FORWARD, FULL, or one of the last three with _TRANSITIVE",
    },
    ...apiFlags,
  },
  examples: ["kq schema compat orders-value --set FULL"],
  run: async (context, { flags, args: [subject] }) => {
    const path = subject === undefined
      ? "config"
      : `config/${encodeURIComponent(subject)}`;
    if (flags.set !== undefined) {
      await callApi(context, flags, `PUT ${path}`, {
        compatibility: flags.set,
      });
    }
    const { compatibilityLevel } = await callApi<
      { compatibilityLevel: string }
    >(context, flags, `GET ${path}?defaultToGlobal=true`);
    await context.out.line(compatibilityLevel);
  },
});
