// The rows of the API table that share groups need.

import type { ServedApi } from "../../api/context.ts";
import {
  alterShareGroupOffsets,
  deleteShareGroupOffsets,
} from "./alter_share_group_offsets.ts";
import { describeShareGroupOffsets } from "./describe_share_group_offsets.ts";
import { shareAcknowledge } from "./share_acknowledge.ts";
import { shareFetch } from "./share_fetch.ts";
import { shareGroupDescribe } from "./share_group_describe.ts";
import { shareGroupHeartbeat } from "./share_group_heartbeat.ts";
import { shareGroupStateApis } from "./share_group_state.ts";

export const shareApis: readonly ServedApi[] = [
  shareGroupHeartbeat,
  shareGroupDescribe,
  shareFetch,
  shareAcknowledge,
  describeShareGroupOffsets,
  alterShareGroupOffsets,
  deleteShareGroupOffsets,
  ...shareGroupStateApis,
];
