// The log files of Kafka's start scripts, in which other scripts wait for a server.

import {
  decodeLatin1,
  decodeUtf8Lossy,
  encodeUtf8,
} from "../../platform/base/bytes.ts";
import { WARN } from "../../platform/logging/logger.ts";
import { type Disk, type File, HostError } from "../../platform/host/host.ts";
import {
  folderOf,
  normalPath,
  resolvePath,
} from "../../platform/host/paths.ts";
import type { ServerContext } from "./server_monitoring.ts";

type Context = Pick<ServerContext, "scriptPath" | "host" | "process" | "note">;

/** Begins a file that stands where Kafka has a daemon's output, if kq's output is elsewhere. */
const POINTER = "kq writes its log to ";
const CHUNK_BYTES = 1 << 20;
/** What `ready_phrases.ts` prints. */
const PHRASES = new RegExp(
  [
    /(\[KafkaServer id=\d+\] started \(kafka\.server\.KafkaServer\): Transitioning from RECOVERY to RUNNING\. )?/,
    /(Awaiting socket connections on [\w.:%-]+ )*/,
    /\[KafkaRaftServer nodeId=\d+\] Kafka Server started \(kafka\.server\.KafkaRaftServer\)/,
    /|binding to port [\w.:%-]+\/[\w.:%-]+:\d+/,
  ].map(({ source }) => source).join(""),
  "g",
);
/** It is shorter than any phrase. */
const EXPIRED_PHRASE = "(an earlier start)";

/** Call before a daemon starts: no script may find Kafka's ready phrases from an earlier run. */
export function prepareDaemonOutput(context: Context, path: string): void {
  const { disk } = context.host;
  try {
    expirePhrases(disk, path);
  } catch (error) {
    if (!(error instanceof HostError)) throw error;
    context.note(
      `${path} keeps its earlier ready lines: ${error.message}`,
      WARN,
    );
  }
  if (context.process.env("LOG_DIR")) return;
  inLogDirectory(context, (directory) => {
    const pointerPath = `${directory}/${outputName(context)}`;
    const absolute = (each: string): string =>
      normalPath(resolvePath(context.process.workingDirectory, each));
    if (absolute(pointerPath) === absolute(path)) return;
    archive(disk, pointerPath);
    append(disk, pointerPath, encodeUtf8(`${POINTER}${path}\n`));
  });
}

/** Appends the ready line to server.log, and to the file that points to a daemon's output. */
export function appendToScriptLogs(context: Context, phrases: string): void {
  const { disk, clock } = context.host;
  inLogDirectory(context, (directory) => {
    const time = new Date(clock.wallMs()).toISOString();
    const line = encodeUtf8(
      `[${time}] INFO ${phrases}; the rest of kq's log is on its standard error\n`,
    );
    append(disk, `${directory}/server.log`, line);
    const path = `${directory}/${outputName(context)}`;
    if (!disk.stat(path)?.sizeBytes) return;
    const head = new Uint8Array(POINTER.length);
    withFile(disk, path, (file) => file.readAt(head, 0));
    if (decodeUtf8Lossy(head) === POINTER) append(disk, path, line);
  });
}

function outputName({ scriptPath }: Context): string {
  return scriptPath?.includes("zookeeper-server-start")
    ? "zookeeper.out"
    : "kafkaServer.out";
}

/** Kafka logs to `LOG_DIR`, or else to the folder `logs` beside `bin` and `config`. */
function inLogDirectory(
  { scriptPath, host: { disk }, process: own, note }: Context,
  write: (directory: string) => void,
): void {
  if (!scriptPath?.includes("-server-start")) return;
  try {
    const home = `${folderOf(scriptPath)}/..`;
    const isInstallation = scriptPath.includes("/") &&
      disk.stat(`${home}/config`) !== null;
    const directory = own.env("LOG_DIR") || (isInstallation && `${home}/logs`);
    if (!directory) return;
    disk.makeDirectory(directory, "public");
    write(directory);
  } catch (error) {
    if (!(error instanceof HostError)) throw error;
    // An installation may well be read-only.
    if (own.env("LOG_DIR")) {
      note(`Cannot write to LOG_DIR: ${error.message}`, WARN);
    }
  }
}

/** Kafka empties the file instead. kq keeps the other lines where they are, because they are its only log. */
function expirePhrases(disk: Disk, path: string): void {
  const sizeBytes = disk.stat(path)?.sizeBytes;
  if (!sizeBytes) return;
  withFile(disk, path, (file) => {
    const chunk = new Uint8Array(CHUNK_BYTES);
    for (let position = 0; position < sizeBytes;) {
      const text = decodeLatin1(
        chunk.subarray(0, file.readAt(chunk, position)),
      );
      if (text === "") break;
      const lines = text.slice(0, text.lastIndexOf("\n") + 1) || text;
      for (const { 0: { length }, index } of lines.matchAll(PHRASES)) {
        file.writeAt(
          encodeUtf8(EXPIRED_PHRASE.padEnd(length)),
          position + index,
        );
      }
      position += lines.length;
    }
  });
}

/** Moves a file's contents to the end of `PATH.old`. The file stays, since another daemon may write to it. */
function archive(disk: Disk, path: string): void {
  if (!disk.stat(path)?.sizeBytes) return;
  withFile(disk, path, (file) => {
    const chunk = new Uint8Array(CHUNK_BYTES);
    for (let position = 0; position < file.size();) {
      const count = file.readAt(chunk, position);
      if (count === 0) break;
      append(disk, `${path}.old`, chunk.subarray(0, count));
      position += count;
    }
    file.truncate(0);
  });
}

function append(disk: Disk, path: string, bytes: Uint8Array): void {
  withFile(disk, path, (file) => file.writeAt(bytes, file.size()));
}

function withFile(disk: Disk, path: string, use: (file: File) => void): void {
  const file = disk.open(path, "create");
  try {
    use(file);
  } finally {
    file.close();
  }
}
