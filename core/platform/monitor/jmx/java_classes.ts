// The Java classes used in responses.
//
// Source: Java's documentation, "Serialized Form"; the numbers are those that
// ObjectStreamClass tells.

import { ClassFlag } from "./java_stream.ts";
import type { JavaClass } from "./java_writer.ts";

/** A class's type as the JVM writes it. */
export const typeOf = (name: string) => `L${name.replaceAll(".", "/")};`;

const inPackage =
  (path: string) =>
  (name: string, uid: bigint, rest: Partial<JavaClass> = {}): JavaClass => ({
    name: `${path}.${name}`,
    uid,
    ...rest,
  });
const lang = inPackage("java.lang");
const util = inPackage("java.util");
const rmi = inPackage("java.rmi");
const jmx = inPackage("javax.management");
const arrayOf = (name: string, uid: bigint): JavaClass => ({
  name: `[L${name};`,
  uid,
});

const flags = ClassFlag.WRITES_MORE;
const STRING = typeOf("java.lang.String");
/** Java only checks whether a field's type is a primitive. */
const OBJECT = typeOf("java.lang.Object");

const NUMBER = lang("Number", -8742448824652078965n);
const boxOf = (type: string) => ({ above: NUMBER, fields: { value: type } });
export const BOXES = {
  byte: lang("Byte", -7183698231559129828n, boxOf("B")),
  int: lang("Integer", 1360826667806852920n, boxOf("I")),
  long: lang("Long", 4290774380558885855n, boxOf("J")),
  double: lang("Double", -9172774392245257468n, boxOf("D")),
};
export const STRINGS = arrayOf("java.lang.String", -5921575005990323385n);
export const INTEGERS = arrayOf("java.lang.Integer", -101421563860753893n);
export const TIME_UNIT = util("concurrent.TimeUnit", 0n, {
  flags: ClassFlag.ENUM,
  above: lang("Enum", 0n, { flags: ClassFlag.ENUM }),
});
export const HASH_SET = util("HashSet", -5024744406713321676n, { flags });
export const TREE_MAP = util("TreeMap", 919286545866124006n, {
  flags,
  fields: { comparator: OBJECT },
});

const STUB = rmi("server.RemoteStub", -1585587260594494182n, {
  above: rmi("server.RemoteObject", -3215090123894869218n, { flags }),
});
export const SERVER_STUB = jmx("remote.rmi.RMIServerImpl_Stub", 2n, {
  above: STUB,
});
export const CONNECTION_STUB = jmx("remote.rmi.RMIConnectionImpl_Stub", 2n, {
  above: STUB,
});
export const TLS_SOCKETS: JavaClass = {
  name: "javax.rmi.ssl.SslRMIClientSocketFactory",
  uid: -8310631444933958385n,
};
export const LEASE = rmi("dgc.Lease", -5713411624328831948n, {
  fields: { value: "J", vmid: OBJECT },
});

export const OBJECT_NAME = jmx("ObjectName", 1081892073854801359n, { flags });
export const OBJECT_INSTANCE = jmx("ObjectInstance", -4099952623687795850n, {
  fields: { className: STRING, name: OBJECT },
});
export const ATTRIBUTE = jmx("Attribute", 2484220110589082382n, {
  fields: { name: STRING, value: OBJECT },
});
export const ATTRIBUTE_LIST = jmx("AttributeList", -4077085769279709076n, {
  above: util("ArrayList", 8683452581122892189n, {
    flags,
    fields: { size: "I" },
  }),
});
/** Without operations, constructors and notifications, which Java then treats as empty. */
export const MBEAN_INFO = jmx("MBeanInfo", -6451021435135161911n, {
  flags,
  fields: { attributes: OBJECT, className: STRING, description: STRING },
});
export const ATTRIBUTE_INFO = jmx("MBeanAttributeInfo", 8644704819898565848n, {
  fields: { isRead: "Z", attributeType: STRING },
  above: jmx("MBeanFeatureInfo", 3952882688968447265n, {
    flags,
    fields: { description: STRING, name: STRING },
  }),
});
export const ATTRIBUTE_INFOS = arrayOf(
  ATTRIBUTE_INFO.name,
  4321019968077824321n,
);
export const NOTIFICATION_RESULT = jmx(
  "remote.NotificationResult",
  1191800228721395279n,
  {
    fields: {
      earliestSequenceNumber: "J",
      nextSequenceNumber: "J",
      targetedNotifications: OBJECT,
    },
  },
);
export const NOTIFICATIONS = arrayOf(
  "javax.management.remote.TargetedNotification",
  5854582293262324702n,
);

const OPEN_TYPE = jmx("openmbean.OpenType", -9195195325186646468n, {
  fields: { className: STRING, description: STRING, typeName: STRING },
});
export const SIMPLE_TYPE = jmx("openmbean.SimpleType", 2215577471957694503n, {
  above: OPEN_TYPE,
});
export const COMPOSITE_TYPE = jmx(
  "openmbean.CompositeType",
  -5366242454346948798n,
  {
    above: OPEN_TYPE,
    fields: { nameToDescription: OBJECT, nameToType: OBJECT },
  },
);
export const COMPOSITE_DATA = jmx(
  "openmbean.CompositeDataSupport",
  8003518976613702244n,
  {
    fields: { compositeType: OBJECT, contents: OBJECT },
  },
);

const EXCEPTION = lang("Exception", -3387516993124229948n, {
  above: lang("Throwable", -3042686055658047285n, {
    flags,
    fields: { detailMessage: STRING },
  }),
});
const OPERATIONS = jmx("OperationsException", -4967597595580536216n, {
  above: jmx("JMException", 350520924977331825n, { above: EXCEPTION }),
});
export const NO_INSTANCE = jmx(
  "InstanceNotFoundException",
  -882579438394773049n,
  { above: OPERATIONS },
);
export const NO_ATTRIBUTE = jmx(
  "AttributeNotFoundException",
  6511584241791106926n,
  { above: OPERATIONS },
);
export const NOT_ALLOWED = lang("SecurityException", 6878364983674394167n, {
  above: lang("RuntimeException", -7034897190745766939n, { above: EXCEPTION }),
});
export const NOT_BOUND = rmi("NotBoundException", -1857741824849069317n, {
  above: EXCEPTION,
});
export const NO_OBJECT = rmi("NoSuchObjectException", 6619395951570472985n, {
  above: rmi("RemoteException", -5148567311918794206n, {
    above: {
      name: "java.io.IOException",
      uid: 7818375828146090155n,
      above: EXCEPTION,
    },
  }),
});
