// The parts of a bundle that come from this machine, and need no running broker.

import { readEventFile } from "../../broker/features/events/event_file.ts";
import { dataDirectories } from "../../platform/config/broker/broker_checks.ts";
import { describeSubject } from "../../platform/logging/events.ts";
import { topicsOf } from "../../platform/monitor/event_history.ts";
import { brokerConfig } from "../../platform/config/broker/broker_config.ts";
import type { ExaminedFile } from "../doctor/check.ts";
import type { Part } from "./part.ts";
import { shownSettings } from "./secrets.ts";

const SUBJECT_TOPICS_MAX = 20;

export function nodeParts(file: ExaminedFile): Part[] {
  const settings = Array.from(file.texts, ([name, value]) => {
    const row = brokerConfig.row(name.replace(/^listener\.name\.[^.]+\./, ""));
    // An unknown setting may be a secret, and so may what a config provider has supplied.
    const isSensitive = row === undefined || row.type === "password" ||
      file.provided.has(name);
    return { name, value, isSensitive };
  });
  return [
    { name: "node/settings", content: shownSettings(settings) },
    { name: "node/events", ...savedEvents(file) },
  ];
}

function savedEvents({ host, config }: ExaminedFile): Omit<Part, "name"> {
  const directories = dataDirectories(config);
  const { header, entries } = readEventFile(host.disk, directories);
  if (header === null && entries.length === 0) {
    return {
      problem: `no event file can be read in ${
        directories.join(", ")
      }; if a kq broker has run there, repeat this as its user`,
    };
  }
  const timeOf = (timeMs: number): string => new Date(timeMs).toISOString();
  return {
    content: {
      lastAlive: header && timeOf(header.aliveMs),
      hasShutDown: header && !header.isRunning,
      events: entries.sort((a, b) => a.firstMs - b.firstMs).map((entry) => ({
        time: timeOf(entry.firstMs),
        lastTime: timeOf(entry.lastMs),
        subject: describeSubject(
          { ...entry.event, topics: topicsOf(entry) },
          SUBJECT_TOPICS_MAX,
        ),
        count: entry.count,
        ...entry.event,
      })),
    },
  };
}
