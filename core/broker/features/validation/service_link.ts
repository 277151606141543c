// Starts the registry's thread at the first call, and again after it has failed.

import { type Logger, WARN } from "../../../platform/base/logger.ts";
import {
  CallChannel,
  type ChannelMessage,
} from "../../../platform/host/call_channel.ts";
import type { Host } from "../../../platform/host/host.ts";
import type {
  WorkerHandlers,
  WorkerThread,
} from "../../../platform/host/threads.ts";
import { RegistryError } from "../../../processing/schemas/registry/registry.ts";
import {
  type BrokerMethods,
  ERROR_CLASSES,
  type ServiceMethods,
} from "./registry_calls.ts";
import { startRegistryService } from "./registry_service.ts";

/** The thread ended before it responded, so the call may or may not have taken effect. */
export class ServiceLostError extends RegistryError {}

export class ServiceLink {
  #running: {
    readonly channel: CallChannel<ServiceMethods>;
    readonly thread: WorkerThread<ChannelMessage>;
  } | null = null;
  #isClosed = false;

  constructor(
    private readonly host: Pick<Host, "clock" | "threads">,
    private readonly methods: BrokerMethods,
    private readonly logger: Logger,
  ) {}

  /** @throws {RegistryError} Also if the thread fails, or the broker stops. */
  async call<Name extends keyof ServiceMethods>(
    name: Name,
    ...args: Parameters<ServiceMethods[Name]>
  ): Promise<Awaited<ReturnType<ServiceMethods[Name]>>> {
    if (this.#isClosed) throw stopping();
    const { channel } = this.#running ??= this.#start();
    return await channel.call<Name>(name, ...args);
  }

  close(): void {
    this.#isClosed = true;
    this.#running?.thread.terminate();
    this.#running?.channel.close(stopping());
  }

  #start() {
    const channel = new CallChannel<ServiceMethods>({
      post: (message) => thread.post(message),
      methods: this.methods,
      errorClasses: ERROR_CLASSES,
    });
    const thread = startThread(this.host, {
      onMessage: (message) => channel.receive(message),
      onDeath: (reason) => {
        const failure = `the schema registry's thread failed (${reason})`;
        this.logger(`Restarting at the next request: ${failure}`, WARN);
        this.#running = null;
        channel.close(new ServiceLostError(50001, `${failure}; retry`));
      },
    });
    return { channel, thread };
  }
}

function stopping(): ServiceLostError {
  return new ServiceLostError(50300, "the broker is stopping");
}

/** Without threads, the service gets the same messages on the main thread. */
function startThread(
  { clock, threads }: Pick<Host, "clock" | "threads">,
  handlers: WorkerHandlers<ChannelMessage>,
): WorkerThread<ChannelMessage> {
  if (threads?.startService) {
    return threads.startService(
      "core/broker/features/validation/registry_thread.ts",
      handlers,
    );
  }
  const postTo =
    (receive: (message: ChannelMessage) => void) => (message: ChannelMessage) =>
      void Promise.resolve(structuredClone(message)).then(receive);
  const service = startRegistryService(postTo(handlers.onMessage), clock);
  return {
    post: postTo((message) => service.receive(message)),
    terminate: () => service.close(stopping()),
  };
}
