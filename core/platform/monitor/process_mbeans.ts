// The process metrics of every server: for JMX under a JVM's names, where an equivalent
// exists, and for Prometheus under those of its own client libraries.
//
// Source: Java's documentation of java.lang.management; Prometheus documentation,
// "Writing client libraries".

import type { Clock } from "../host/host.ts";
import type { Vitals } from "../host/vitals.ts";
import { type MbeanRow, only, Rows, subjects } from "./mbean.ts";
import { type Series, seriesOf } from "./prometheus.ts";

/** The program that a server runs in. */
export interface Program {
  readonly version: string;
  readonly commit: string;
  /** Milliseconds since 1970 UTC. */
  readonly startedMs: number;
  readonly vitals: Vitals;
}

/** Java reports an unknown number as -1. */
const known = (value: number) => Number.isNaN(value) ? -1 : Math.round(value);

export function processRows(program: Program, clock: Clock): MbeanRow[] {
  const { vitals, version, startedMs } = program;
  const rows = (start: string) => new Rows(start, only(null));
  return [
    ...rows("JMImplementation:type=MBeanServerDelegate").plain({
      string: {
        MBeanServerId: () => `kq_${startedMs}`,
        ImplementationName: () => "kq",
        ImplementationVersion: () => version,
      },
    }),
    ...rows("java.lang:type=Runtime").plain({
      string: {
        Name: () => "kq",
        VmName: () => "kq",
        VmVersion: () => version,
      },
      long: {
        StartTime: () => startedMs,
        Uptime: () => clock.wallMs() - startedMs,
      },
    }),
    ...rows("java.lang:type=OperatingSystem").plain({
      int: { AvailableProcessors: vitals.processorCount },
      long: {
        OpenFileDescriptorCount: () => known(vitals.openFileCount()),
        MaxFileDescriptorCount: () => known(vitals.openFilesMax()),
        ProcessCpuTime: () => known(vitals.processorSeconds() * 1e9),
      },
      double: { SystemLoadAverage: vitals.loadAverage },
    }),
    ...rows("java.lang:type=Memory").plain({
      memory: {
        HeapMemoryUsage: () => usageOf("heap", vitals),
        NonHeapMemoryUsage: () => usageOf("nonheap", vitals),
      },
    }),
  ];
}

function usageOf(area: string, vitals: Vitals) {
  const { usedBytes, takenBytes, externalBytes } = vitals.heap();
  return area === "heap"
    ? {
      committed: takenBytes,
      init: -1,
      max: vitals.heapMaxBytes(),
      used: usedBytes,
    }
    : { committed: externalBytes, init: -1, max: -1, used: externalBytes };
}

export function processSeries(program: Program): Series[] {
  const { vitals, version, commit, startedMs } = program;
  const build = subjects(() => [null], {
    version: () => version,
    commit: () => commit,
  });
  return [
    ...seriesOf("kq_", build, {
      build_info: ["Version and build of kq.", () => 1],
    }),
    ...seriesOf("kq_", only(null), {
      event_loop_stalls_total: [
        "Event loop stalls of 100 ms or more.",
        () => vitals.loopStalls.count,
      ],
      event_loop_stall_seconds_total: [
        "Time in those stalls.",
        () => vitals.loopStalls.seconds,
      ],
      slow_disk_calls_total: [
        "Synchronous disk calls of 100 ms or more.",
        () => vitals.slowDiskCalls.count,
      ],
      slow_disk_call_seconds_total: [
        "Time in those disk calls.",
        () => vitals.slowDiskCalls.seconds,
      ],
    }),
    ...seriesOf("process_", only(null), {
      cpu_seconds_total: ["CPU time used.", vitals.processorSeconds],
      start_time_seconds: [
        "Process start time, since the Unix epoch.",
        () => startedMs / 1000,
      ],
      open_fds: ["Open file descriptors.", vitals.openFileCount],
      max_fds: ["Maximum open file descriptors.", vitals.openFilesMax],
      resident_memory_bytes: ["Resident memory.", vitals.residentBytes],
      virtual_memory_bytes: ["Virtual memory reserved.", vitals.virtualBytes],
    }),
    ...runtimeSeries(vitals),
  ];
}

/** Under a JVM's names, so that dashboard panels are not empty. */
function runtimeSeries(vitals: Vitals): Series[] {
  const areas = subjects(() => ["heap", "nonheap"], { area: (area) => area });
  const memory = (["used", "committed", "max"] as const).flatMap((part) => {
    const reported = [
      "Memory of the V8 heap and of external buffers.",
      (area: string) => usageOf(area, vitals)[part],
    ] as const;
    // The second is the name before jmx_exporter 1.0.
    return seriesOf("jvm_memory_", areas, {
      [`${part}_bytes`]: reported,
      [`bytes_${part}`]: reported,
    });
  });
  const help = "V8 garbage collections since the first scrape.";
  const collections = seriesOf(
    "_",
    subjects(vitals.collections, { gc: ({ kind }) => kind }),
    {
      count: [help, ({ count }) => count],
      sum: [help, ({ seconds }) => seconds],
    },
  ).map((series): Series => ({
    ...series,
    name: "jvm_gc_collection_seconds",
    kind: "summary",
    suffix: series.name,
  }));
  return [
    ...memory,
    ...collections,
    ...seriesOf("jvm_", only(null), {
      threads_current: ["Threads of the process.", vitals.threadCount],
    }),
  ];
}
