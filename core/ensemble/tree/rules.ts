// Administrator settings that affect how requests are validated. All servers of an
// ensemble should have the same values.

export interface Rules {
  /** `extendedTypesEnabled`: TTL znodes can be created. */
  readonly extendedTypes: boolean;
  /** `enforceQuota`: a write that exceeds a hard limit is rejected. */
  readonly enforcesQuota: boolean;
  /** `skipACL`: ACL checks are skipped. */
  readonly skipsAcl: boolean;
  /**
   * Schemes that ACLs may use besides `world`, `auth` and `ip`: `digest` unless it is
   * disabled, `x509` if clients present certificates, and `sasl` if they use SASL.
   */
  readonly furtherSchemes: readonly string[];
  /** The users of the JAAS file, whom ACLs may name whatever their form. */
  readonly saslUsers?: readonly string[];
  /** The maximum transaction size: servers would not read a larger one. */
  readonly txnMaxBytes: number;
}

/** ZooKeeper's defaults. */
export const DEFAULT_RULES: Rules = {
  extendedTypes: false,
  enforcesQuota: false,
  skipsAcl: false,
  furtherSchemes: ["digest"],
  // Twice `jute.maxbuffer`: that, and as much for what is added to a request.
  txnMaxBytes: 2 * 0xfffff,
};
