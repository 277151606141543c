// A join as data: the source that is joined to the rows so far, and the join keys.

import type { Expression, Join } from "../text/syntax.ts";
import type { SqlType } from "../../values/sql_type.ts";
import type { Relation } from "./relation.ts";
import type { Source } from "./source.ts";

export interface JoinPlan {
  readonly kind: Join["kind"];
  readonly source: Source;
  readonly within: Join["within"];
  /** What the rows so far are keyed by, if that is not `left` already. */
  readonly isKeyed: boolean;
  /** Whether the join is on the joined source's own key. */
  readonly isRightKeyed: boolean;
  /** A foreign-key join: a table's value, not its key, refers to the other's key. */
  readonly isForeign: boolean;
  /** Of both sides. */
  readonly keyType: SqlType;
  /** Whether both sides have ISO times as text, which are equal if their times are. */
  readonly hasTimeKeys: boolean;
  /** Whether the rows get the joined value as another column, ROWKEY. */
  readonly addsKey: boolean;
  /** Over the rows so far. */
  readonly left: Expression;
  /** Over the joined source's own rows. */
  readonly right: Expression;
  /** The joined source's own rows. */
  readonly relation: Relation;
}
