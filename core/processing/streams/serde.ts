// Serdes convert keys and values to and from bytes. The built-in ones are in `serdes`.

/**
 * Converts a type to bytes and back. It never sees null, which is stored as no value at
 * all.
 */
export interface Serde<T> {
  /** Converts a key or a value to bytes. */
  encode(value: T, topic: string): Uint8Array;
  /** Converts bytes to a key or a value. */
  decode(bytes: Uint8Array, topic: string): T;
  /**
   * Whether a decoded value never changes: the engine then keeps it as it is, instead
   * of decoding it again.
   */
  readonly isImmutable?: boolean;
  /**
   * A string that identifies a value as its bytes do: two values share it if and only if
   * their bytes are equal. Caches look keys up by it.
   */
  identity?(value: T): string;
  /**
   * Awaited at the start for each topic that the application writes with this serde,
   * changelogs and repartition topics included. `encode` and `decode` are synchronous,
   * so this is the place to register or fetch schemas.
   */
  prepare?(topic: string, part: "key" | "value"): Promise<void>;
  /** Awaited after each poll, for example to check that what `prepare` has fetched still holds. */
  refresh?(): Promise<void> | void;
  /** Awaited before input records or restored values are decoded, for example to fetch their schemas. */
  prepareDecode?(
    encoded: readonly Uint8Array[],
    topic: string,
  ): Promise<void> | void;
}

/** A key and its window. */
export interface Windowed<K> {
  readonly key: K;
  readonly startMs: number;
  /**
   * The window's end: exclusive for a time window, inclusive for a session or sliding
   * window.
   */
  readonly endMs: number;
}
