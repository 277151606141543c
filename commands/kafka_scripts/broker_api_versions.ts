// kafka-broker-api-versions.sh

import { command } from "../../core/tools/cli/command.ts";
import { ExitCode } from "../../core/tools/cli/exit_code.ts";
import {
  apiByKey,
  OWN_API_KEY_MIN,
} from "../../core/platform/wire/kafka/api_keys.ts";
import { connected, serverFlags } from "./_script.ts";
import {
  exceptionText,
  withKeyWords,
} from "../../core/tools/cli/java_exception.ts";

const range = (min: number, max: number) =>
  min === max ? `${min}` : `${min} to ${max}`;

export default command({
  args: [],
  flags: serverFlags,
  examples: [
    "kq kafka-broker-api-versions.sh --bootstrap-server localhost:9092",
  ],
  async run(context, { flags }) {
    const brokers = await connected(
      context,
      flags,
      (admin) => admin.apiVersions(),
    ).catch((error) => {
      throw withKeyWords(error, {
        REQUEST_TIMED_OUT: "Request METADATA failed on brokers",
      });
    });
    for (const { node: { host, port, id, rack }, error, apis } of brokers) {
      const lines = apis.filter(({ key }) => key < OWN_API_KEY_MIN).sort((
        a,
        b,
      ) => a.key - b.key).map(({ key, minVersion, maxVersion }) => {
        const known = apiByKey(key);
        const usable = known === undefined
          ? ""
          : ` [usable: ${Math.min(maxVersion, known.versions[1])}]`;
        return `\t${known?.name ?? "UNKNOWN"}(${key}): ${
          range(minVersion, maxVersion)
        }${usable}`;
      });
      const result = error === null
        ? `(\n${lines.join(",\n")}\n)`
        : `ERROR: ${exceptionText(error)}`;
      await context.out.line(
        `${host}:${port} (id: ${id} rack: ${rack} isFenced: false) -> ${result}`,
      );
    }
    return brokers.some(({ error }) => error === null)
      ? ExitCode.DONE
      : ExitCode.FAILED;
  },
});
