// The methods that an authenticated JMX client may call. MBeans are read-only and send
// no notifications, and a query uses only its name pattern.
//
// Source: Java's documentation of javax.management.remote.rmi.RMIConnection.

import type { Mbean, MbeanTable } from "../mbean_table.ts";
import {
  MalformedNameError,
  type NamePattern,
  parseName,
} from "../object_name.ts";
import * as java from "./java_classes.ts";
import { ReadObject } from "./java_reader.ts";
import {
  boxed,
  infoOf,
  instanceOf,
  nameOf,
  setOf,
  valueOf,
  valuesOf,
} from "./java_values.ts";
import {
  JavaException,
  type MethodHandler,
  methodsByHash,
  type RemoteCall,
} from "./remote_method.ts";

const { typeOf } = java;
const NAME = typeOf(java.OBJECT_NAME.name);
const USER = typeOf("javax.security.auth.Subject");
const PACKED = typeOf("java.rmi.MarshalledObject");
const STRING = typeOf("java.lang.String");
const OBJECT = typeOf("java.lang.Object");
const INTEGER = typeOf("java.lang.Integer");
const SET = typeOf("java.util.Set");
const INSTANCE = typeOf(java.OBJECT_INSTANCE.name);
const INFO = typeOf(java.MBEAN_INFO.name);
const LIST = typeOf(java.ATTRIBUTE_LIST.name);
const NEWS = typeOf(java.NOTIFICATION_RESULT.name);

const NEWS_WAIT_MAX_MS = 60_000;

type Methods = Record<string, MethodHandler>;

export function mbeanMethods(table: () => MbeanTable) {
  return methodsByHash({
    ...searching(table),
    ...reading(table),
    ...listening(),
    ...changing,
  });
}

function searching(table: () => MbeanTable): Methods {
  const query = (name: unknown, { turn }: RemoteCall) =>
    table().query(patternOf(name), turn);
  return {
    [`getConnectionId()${STRING}`]: (_, { peer }) => `rmi://${peer}  1`,
    "close()V": () => {},
    [`getDefaultDomain(${USER})${STRING}`]: () => "DefaultDomain",
    [`getDomains(${USER})[${STRING}`]: () => ({
      of: java.STRINGS,
      items: [...new Set(table().rows.map(({ domain }) => domain))],
    }),
    [`getMBeanCount(${USER})${INTEGER}`]: async (_, call) =>
      boxed("int", (await query(null, call)).length),
    [`queryNames(${NAME}${PACKED}${USER})${SET}`]: async ([name], call) =>
      setOf(await query(name, call), nameOf),
    [`queryMBeans(${NAME}${PACKED}${USER})${SET}`]: async ([name], call) =>
      setOf(await query(name, call), instanceOf),
    [`isRegistered(${NAME}${USER})Z`]: ([name]) =>
      Uint8Array.of(table().find(patternOf(name)) === null ? 0 : 1),
  };
}

function reading(table: () => MbeanTable): Methods {
  const find = (name: unknown): Mbean => {
    const found = table().find(patternOf(name));
    if (found === null) throw new JavaException(java.NO_INSTANCE, textOf(name));
    return found;
  };
  return {
    [`getObjectInstance(${NAME}${USER})${INSTANCE}`]: ([name]) =>
      instanceOf(find(name)),
    [`getMBeanInfo(${NAME}${USER})${INFO}`]: ([name]) => infoOf(find(name)),
    // Called by clients that want a proxy, such as a MemoryMXBean.
    [`isInstanceOf(${NAME}${STRING}${USER})Z`]: ([name, wanted]) => {
      const { domain, keys } = find(name).row;
      return Uint8Array.of(
        Number(wanted === `${domain}.management.${keys.type}MXBean`),
      );
    },
    [`getAttribute(${NAME}${STRING}${USER})${OBJECT}`]: ([name, wanted]) => {
      const mbean = find(name);
      const attribute = mbean.attribute(textOf(wanted));
      if (attribute !== undefined) return valueOf(mbean, attribute);
      throw new JavaException(
        java.NO_ATTRIBUTE,
        `No such attribute: ${textOf(wanted)}`,
      );
    },
    [`getAttributes(${NAME}[${STRING}${USER})${LIST}`]: ([name, wanted]) => {
      const mbean = find(name);
      const names = [...new Set([wanted].flat())];
      return valuesOf(
        mbean,
        names.flatMap((each) => mbean.attribute(textOf(each)) ?? []),
      );
    },
  };
}

function listening(): Methods {
  let listenerCount = 0;
  return {
    [`addNotificationListeners([${NAME}[${PACKED}[${USER})[${INTEGER}`]: (
      [names],
    ) => ({
      of: java.INTEGERS,
      items: [names].flat().map(() => boxed("int", ++listenerCount)),
    }),
    [`removeNotificationListeners(${NAME}[${INTEGER}${USER})V`]: () => {},
    [`fetchNotifications(JIJ)${NEWS}`]: async (_, { primitives, wait }) => {
      primitives.skip(12);
      // A client that gets its response at once polls again at once.
      await wait(Math.max(0, Math.min(primitives.int64(), NEWS_WAIT_MAX_MS)));
      const targetedNotifications = { of: java.NOTIFICATIONS, items: [] };
      return {
        of: java.NOTIFICATION_RESULT,
        fields: {
          earliestSequenceNumber: 0,
          nextSequenceNumber: 0,
          targetedNotifications,
        },
      };
    },
  };
}

export function rejectChange(): never {
  throw new JavaException(
    java.NOT_ALLOWED,
    "The MBeans of kq can only be read",
  );
}

/** They are known, so that the connection can continue after them. */
const changing: Methods = Object.fromEntries([
  `invoke(${NAME}${STRING}${PACKED}[${STRING}${USER})${OBJECT}`,
  `setAttribute(${NAME}${PACKED}${USER})V`,
  `setAttributes(${NAME}${PACKED}${USER})${LIST}`,
  ...[NAME, NAME + NAME].flatMap((names) => [
    `createMBean(${STRING}${names}${USER})${INSTANCE}`,
    `createMBean(${STRING}${names}${PACKED}[${STRING}${USER})${INSTANCE}`,
  ]),
  `unregisterMBean(${NAME}${USER})V`,
  `addNotificationListener(${NAME}${NAME}${PACKED}${PACKED}${USER})V`,
  `removeNotificationListener(${NAME}${NAME}${PACKED}${PACKED}${USER})V`,
  `removeNotificationListener(${NAME}${NAME}${USER})V`,
].map((signature) => [signature, rejectChange]));

/** The text of a string or an ObjectName; empty for anything else. */
function textOf(value: unknown): string {
  const text = value instanceof ReadObject ? value.more[0] : value;
  return typeof text === "string" ? text : "";
}

function patternOf(name: unknown): NamePattern {
  try {
    return parseName(textOf(name));
  } catch (error) {
    if (!(error instanceof MalformedNameError)) throw error;
    throw new JavaException(java.NO_INSTANCE, error.message);
  }
}
