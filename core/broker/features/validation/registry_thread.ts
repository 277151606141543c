// The entry module of a broker's registry thread.

import type { ChannelMessage } from "../../../platform/host/call_channel.ts";
import {
  connectService,
  serviceHeapBytes,
} from "../../../platform/host/deno/services.ts";
import { systemHost } from "../../../platform/host/system_host.ts";
import { startRegistryService } from "./registry_service.ts";

const post = connectService<ChannelMessage>((message) =>
  channel.receive(message)
);
const channel = startRegistryService(
  post,
  systemHost.clock,
  serviceHeapBytes(),
);
