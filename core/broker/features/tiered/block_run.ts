// Which blocks of a remote segment one request loads, and which are read ahead after it.

import type { Block, RemoteSegment, SegmentIndex } from "./layout.ts";

const READ_AHEAD_BLOCKS = 3;
export const READ_AHEAD_RUNS = 2;

/** Adjacent blocks of one data object. */
export interface BlockRun {
  readonly segment: RemoteSegment;
  readonly startOffset: number;
  readonly endOffset: number;
  readonly bytes: Uint8Array;
  readonly blocks: readonly Block[];
  readonly aborted: SegmentIndex["aborted"];
  /** Where the next few blocks start. */
  readonly nextBlockOffsets: readonly number[];
  /** Where the next few runs start, if each reaches the end of its object. */
  readonly nextRunOffsets: readonly number[];
}

/** The run that starts with the block of an offset, before it is loaded. */
export function planRun(
  segment: RemoteSegment,
  { blocks, aborted }: SegmentIndex,
  offset: number,
  isToObjectEnd: boolean,
): Omit<BlockRun, "bytes"> {
  const at = blocks.findIndex(({ endOffset }) => offset < endOffset);
  const end = isToObjectEnd ? endOfObject(blocks, at) : at + 1;
  const ends = [end];
  while (ends.length < READ_AHEAD_RUNS && ends.at(-1)! < blocks.length) {
    ends.push(endOfObject(blocks, ends.at(-1)!));
  }
  return {
    segment,
    startOffset: blocks[at - 1]?.endOffset ?? segment.baseOffset,
    endOffset: blocks[end - 1].endOffset,
    blocks: blocks.slice(at, end),
    aborted,
    nextBlockOffsets: blocks.slice(end - 1, end - 1 + READ_AHEAD_BLOCKS)
      .map(({ endOffset }) => endOffset),
    nextRunOffsets: ends.map((each) => blocks[each - 1].endOffset),
  };
}

/** The bytes of the block that has an offset, and where that block ends. */
export function blockAt(
  { bytes, blocks }: BlockRun,
  offset: number,
): { readonly bytes: Uint8Array; readonly endOffset: number } {
  const { position, sizeBytes, endOffset } = blocks
    .find((block) => offset < block.endOffset)!;
  const start = position - blocks[0].position;
  return { bytes: bytes.subarray(start, start + sizeBytes), endOffset };
}

/** The index after the last block of the object that has the block at an index. */
function endOfObject(blocks: readonly Block[], at: number): number {
  let end = at + 1;
  while (blocks[end]?.object === blocks[at].object) end++;
  return end;
}
